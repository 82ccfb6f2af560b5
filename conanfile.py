import os
import re

from conan import ConanFile
from conan.errors import ConanInvalidConfiguration
from conan.tools.build import check_min_cppstd
from conan.tools.cmake import CMake, CMakeDeps, CMakeToolchain, cmake_layout
from conan.tools.files import copy, load, rmdir
from conan.tools.layout import basic_layout
from conan.tools.scm import Version


class SynodConan(ConanFile):
    name = "synod"
    license = "BSL-1.0"
    description = "The algorithms distributed systems are built from, header-only, C++20"
    topics = ("consistent-hashing", "quorum", "raft", "consensus", "distributed-systems", "header-only")
    settings = "os", "arch", "compiler", "build_type"
    options = {
        "header_only": [True, False],
        "algorithms_only": [True, False],  # overrides the with_ options
        "with_ranges": [True, False],
        "with_rocksdb": [True, False],
        "with_asio": [True, False],
        "with_tls": [True, False],
        "with_etcd": [True, False],
        "with_redis": [True, False],
        "with_zookeeper": [True, False],
        "with_consul": [True, False],
        "with_kubernetes": [True, False],
    }
    default_options = {
        "header_only": True,
        "algorithms_only": False,
        "with_ranges": True,
        "with_rocksdb": False,
        "with_asio": True,
        "with_tls": False,
        "with_etcd": False,
        "with_redis": False,
        "with_zookeeper": False,
        "with_consul": False,
        "with_kubernetes": False,
    }
    exports_sources = "include/*", "LICENSE", "CMakeLists.txt", "cmake/*"
    no_copy_source = True

    def set_version(self):
        header = load(self, os.path.join(self.recipe_folder, "include", "synod", "version.hpp"))
        numbers = re.findall(r"#define SYNOD_VERSION_(?:MAJOR|MINOR|PATCH) (\d+)", header)
        self.version = ".".join(numbers)

    @property
    def _is_header_only(self):
        return bool(self.options.get_safe("header_only"))

    def _has(self, component):
        return not self.options.algorithms_only and bool(self.options.get_safe(f"with_{component}"))

    def configure(self):
        # Conan deduces a header library from the option, but no static one, and warns if a recipe has both.
        if not self._is_header_only:
            self.options.rm_safe("header_only")
            self.package_type = "static-library"
        if self._has("rocksdb"):
            self.options["rocksdb/*"].use_rtti = True  # the adapter derives from RocksDB's classes

    def layout(self):
        if self._is_header_only:
            basic_layout(self, src_folder=".")
        else:
            cmake_layout(self)

    def _needs(self, reference):
        # Our headers include those of every dependency, in both kinds of package.
        self.requires(reference, transitive_headers=True, transitive_libs=True)

    def requirements(self):
        self._needs("xxhash/[>=0.8.1 <=0.8.3]")
        if self.options.algorithms_only:
            return
        self._needs("boost/[>=1.74 <1.92]")
        if self.options.with_ranges:
            self._needs("range-v3/[>=0.12.0 <0.13]")
        if self.options.with_rocksdb:
            self._needs("rocksdb/[>=7.8 <11.9]")
        if self.options.with_etcd:
            self._needs("grpc/[>=1.51 <2]")
            self._needs("protobuf/[>=3.21]")  # the version that gRPC chose; a shared gRPC does not pass it on
        if self.options.with_redis:
            self._needs("hiredis/[>=0.14 <2]")
        if self.options.with_zookeeper:
            self._needs("zookeeper-client-c/[>=3.8 <4]")
        if self.options.with_consul or self.options.with_kubernetes:
            self._needs("libcurl/[>=7.80 <9]")
            self._needs("nlohmann_json/[>=3.11 <4]")
        if self.options.with_tls:  # last: the first range decides, and that of gRPC or libcurl may be narrower
            self._needs("openssl/[>=3.0 <4.1]")

    def validate(self):
        check_min_cppstd(self, 20)
        oldest = {"gcc": "12", "clang": "16"}.get(str(self.settings.compiler))
        if oldest and Version(self.settings.compiler.version) < oldest:
            raise ConanInvalidConfiguration(f"synod needs {self.settings.compiler} {oldest} or newer")
        if self._has("rocksdb"):
            rocksdb = self.dependencies["rocksdb"].options
            if not rocksdb.get_safe("use_rtti", True):
                raise ConanInvalidConfiguration("synod: with_rocksdb=True needs -o 'rocksdb/*:use_rtti=True'")
            if rocksdb.get_safe("shared"):  # that package has only the C header
                raise ConanInvalidConfiguration("synod: with_rocksdb=True needs -o 'rocksdb/*:shared=False'")
        if not self._is_header_only:
            if self.options.algorithms_only:
                raise ConanInvalidConfiguration("synod: header_only=False needs algorithms_only=False")
            if not self.options.with_asio:
                raise ConanInvalidConfiguration("synod: header_only=False needs with_asio=True")
            if self.settings.os not in ("Linux", "Macos"):
                raise ConanInvalidConfiguration("synod: header_only=False needs Linux or macOS")

    def package_id(self):
        if self.info.options.get_safe("header_only"):
            self.info.clear()

    def generate(self):
        if self._is_header_only:
            return
        CMakeDeps(self).generate()
        toolchain = CMakeToolchain(self)
        toolchain.cache_variables["SYNOD_WITH_COMPILED"] = True
        for name in ("BUILD_TESTS", "BUILD_BENCHMARKS", "BUILD_EXAMPLES", "WITH_RANGES", "WITH_ROCKSDB", "WITH_TLS"):
            toolchain.cache_variables[f"SYNOD_{name}"] = False  # the library contains none of these
        toolchain.generate()

    def build(self):
        if not self._is_header_only:
            cmake = CMake(self)
            cmake.configure()
            cmake.build()

    def package(self):
        if not self._is_header_only:
            CMake(self).install()
            rmdir(self, os.path.join(self.package_folder, "share"))  # Conan generates the CMake package
        # All headers, whatever the options: one header-only package serves every consumer.
        copy(self, "*", os.path.join(self.source_folder, "include"), os.path.join(self.package_folder, "include"))
        copy(self, "LICENSE", self.source_folder, os.path.join(self.package_folder, "licenses"))

    def package_info(self):
        self.cpp_info.bindirs = self.cpp_info.libdirs = []
        self.cpp_info.set_property("cmake_file_name", "synod")

        algorithms = self.cpp_info.components["algorithms"]
        algorithms.set_property("cmake_target_name", "synod::algorithms")
        algorithms.requires = ["xxhash::xxhash"]
        algorithms.bindirs = algorithms.libdirs = []
        if self.options.algorithms_only:
            return
        core = self.cpp_info.components["core"]
        core.set_property("cmake_target_name", "synod::synod")
        core.requires = ["boost::headers", "xxhash::xxhash"]
        core.bindirs = core.libdirs = []

        def component(name, requires, system_libs=()):
            part = self.cpp_info.components[name]
            part.set_property("cmake_target_name", f"synod::{name}")
            part.requires = ["core", *requires]
            part.system_libs = list(system_libs)
            part.bindirs = part.libdirs = []
            return part

        threads = ["pthread"] if self.settings.os == "Linux" else []
        if self.options.with_ranges:
            component("ranges", ["range-v3::range-v3"])
        if self.options.with_rocksdb:
            component("rocksdb", ["rocksdb::rocksdb"], threads)
        if self.options.with_asio:
            component("asio", [], threads)
        if not self._is_header_only:
            compiled = component("compiled", ["asio"])
            compiled.libdirs = ["lib"]
            compiled.libs = ["synod"]
            compiled.defines = ["SYNOD_COMPILED_LIBRARY"]
        if self.options.with_tls:
            component("tls", ["openssl::ssl"], threads)
        if self.options.with_etcd:
            component("etcd", ["grpc::grpc++", "protobuf::libprotobuf"], threads)
        if self.options.with_redis:
            component("redis", ["hiredis::hiredis"], threads)
        if self.options.with_zookeeper:
            component("zookeeper", ["zookeeper-client-c::zookeeper-client-c"], threads)
        for name in ("consul", "kubernetes"):
            if self.options.get_safe(f"with_{name}"):
                component(name, ["libcurl::libcurl", "nlohmann_json::nlohmann_json"], threads)
