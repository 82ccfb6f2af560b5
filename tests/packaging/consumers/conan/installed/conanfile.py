"""An installed library as a Conan package: any that synod requires, from
CMAKE_PREFIX_PATH or the system.

For machines without a Conan remote. ([platform_requires] in a profile does not do: with it Conan
knows no component `boost::headers`, and CMakeDeps stops.) Exported once for each name:

    conan export . --name boost --version 1.74.0
"""

import os
import subprocess

from conan import ConanFile


class InstalledConan(ConanFile):
    package_type = "header-library"
    # As in ConanCenter's recipes of Boost and RocksDB.
    options = {"header_only": [True, False], "use_rtti": [True, False]}
    default_options = {"header_only": False, "use_rtti": False}

    def package_info(self):
        target = self.cpp_info
        if self.name == "boost":
            self.cpp_info.set_property("cmake_file_name", "Boost")
            target = self.cpp_info.components["headers"]
            target.set_property("cmake_target_name", "Boost::headers")
        elif self.name == "xxhash":
            self.cpp_info.set_property("cmake_file_name", "xxHash")
            self.cpp_info.set_property("cmake_target_name", "xxHash::xxhash")
        elif self.name in ("rocksdb", "hiredis"):
            self.cpp_info.system_libs = [self.name]
        elif self.name in ("libcurl", "zookeeper-client-c"):
            self.cpp_info.system_libs = ["curl" if self.name == "libcurl" else "zookeeper_mt"]
        elif self.name == "grpc":
            target = self.cpp_info.components["grpc++"]
            flags = subprocess.check_output(["pkg-config", "--libs-only-l", "grpc++"], text=True)
            target.system_libs = [flag[2:] for flag in flags.split()]
        elif self.name == "protobuf":
            target = self.cpp_info.components["libprotobuf"]
            target.system_libs = ["protobuf"]
        elif self.name == "openssl":
            self.cpp_info.set_property("cmake_file_name", "OpenSSL")
            target = self.cpp_info.components["ssl"]
            target.set_property("cmake_target_name", "OpenSSL::SSL")
            target.system_libs = ["ssl", "crypto"]
        # Headers in /usr/include need no path.
        self.cpp_info.includedirs = self.cpp_info.bindirs = self.cpp_info.libdirs = []
        target.includedirs = target.bindirs = target.libdirs = []
        prefixes = [path for path in os.getenv("CMAKE_PREFIX_PATH", "").split(os.pathsep) if path]
        target.includedirs = [f"{path}/include" for path in prefixes if os.path.isdir(f"{path}/include")]
        if target.system_libs:
            target.exelinkflags = [f"{flag}{path}/lib" for path in prefixes for flag in ("-L", "-Wl,-rpath,")]
