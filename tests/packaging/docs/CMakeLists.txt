# What the pages show is what stands in the tree. (That it compiles and runs is tested by the
# programs of examples/ themselves.)
add_executable(synod-snippets snippets.cpp)
target_compile_features(synod-snippets PRIVATE cxx_std_20)
set_target_properties(synod-snippets PROPERTIES SYNOD_OWN_CODE ON)
add_test(NAME docs.snippets COMMAND synod-snippets "${PROJECT_SOURCE_DIR}")
