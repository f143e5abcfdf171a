# pxecluster: redundant PXE boot servers that act as one.
# One library per directory, so that the dependency rule (proto <- store <- node, ctl -> proto, store/plan, node/boot) is what links.
cmake_minimum_required(VERSION 3.25)
project(pxecluster VERSION 0.9.0 LANGUAGES C)

set(CMAKE_C_STANDARD 11)
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_C_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE RelWithDebInfo)
endif()

# Assertions stay on in every build.
set(CMAKE_C_FLAGS_RELWITHDEBINFO "-O2 -g")
set(CMAKE_C_FLAGS_RELEASE "-O2 -g")
# "Tested" is the default of deploy/build. It has the machine code of a release and line numbers, but no variables for a debugger,
# whose tracking takes a quarter of the compiler's time.
set(CMAKE_C_FLAGS_TESTED "-O2 -g1")
# The build type "Sanitized" compiles quickly, and has the line numbers that reports need.
set(CMAKE_C_FLAGS_SANITIZED "-O1 -g1")
# "Quick" is for the demo and the short test run: it optimizes only proto/, store/ and the simulators, and only a little.
set(CMAKE_C_FLAGS_QUICK "-O1 -g1")

option(PXE_TESTS "Build the unit tests and the simulators" ON)
option(PXE_FUZZ "Build the libFuzzer targets, and the libraries so that they are led by coverage (clang)" OFF)
option(PXE_WERROR "Treat compiler warnings as errors; continuous integration sets this" OFF)
set(PXE_SANITIZE "" CACHE STRING "Sanitizers for everything: address,undefined or thread")

include(GNUInstallDirs)
find_package(PkgConfig REQUIRED)
find_package(Threads REQUIRED)
pkg_check_modules(ZMQ REQUIRED IMPORTED_TARGET libzmq)
pkg_check_modules(SODIUM REQUIRED IMPORTED_TARGET libsodium)
pkg_check_modules(PROTOBUF_C REQUIRED IMPORTED_TARGET libprotobuf-c)
pkg_check_modules(UV REQUIRED IMPORTED_TARGET libuv)
pkg_check_modules(MHD REQUIRED IMPORTED_TARGET libmicrohttpd)
pkg_check_modules(CURL REQUIRED IMPORTED_TARGET libcurl)
pkg_check_modules(ARCHIVE REQUIRED IMPORTED_TARGET libarchive)
pkg_check_modules(UDFREAD REQUIRED IMPORTED_TARGET libudfread)
pkg_check_modules(ZLIB REQUIRED IMPORTED_TARGET zlib)
pkg_check_modules(ZSTD REQUIRED IMPORTED_TARGET libzstd)
pkg_check_modules(XXHASH REQUIRED IMPORTED_TARGET libxxhash)
pkg_check_modules(FDISK REQUIRED IMPORTED_TARGET fdisk)
pkg_check_modules(BLKID REQUIRED IMPORTED_TARGET blkid)
pkg_check_modules(FYAML REQUIRED IMPORTED_TARGET libfyaml)
pkg_check_modules(JANSSON REQUIRED IMPORTED_TARGET jansson)
pkg_check_modules(GNUTLS REQUIRED IMPORTED_TARGET gnutls)
pkg_check_modules(LMDB REQUIRED IMPORTED_TARGET lmdb)
# The previews of LMDB 1.0 call themselves 0.9.90. store/kv/kv.c repeats this check for the library that is loaded.
if(LMDB_VERSION VERSION_GREATER_EQUAL 0.9.90)
  message(FATAL_ERROR "LMDB ${LMDB_VERSION} is not supported, because it cannot read the nodes' databases: build with a release of LMDB 0.9")
endif()
pkg_check_modules(SYSTEMD REQUIRED IMPORTED_TARGET libsystemd)
pkg_check_modules(MNL REQUIRED IMPORTED_TARGET libmnl)
# libunistring has no file for pkg-config.
find_library(UNISTRING unistring REQUIRED)
find_library(UNISTRING_STATIC NAMES libunistring.a unistring REQUIRED)
# libzmq also names folders of libraries that it was built with. CMake 3.25 names those elsewhere when it configures a second time, and
# then all is built anew, even under a lab that runs it.
set_target_properties(PkgConfig::ZMQ PROPERTIES INTERFACE_INCLUDE_DIRECTORIES "${ZMQ_INCLUDEDIR}" INTERFACE_COMPILE_OPTIONS "")

add_library(pxe_flags INTERFACE)
target_compile_options(pxe_flags INTERFACE
  -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wsign-conversion -Wstrict-prototypes -Wmissing-prototypes
  -Wundef -Wvla -Wswitch-enum -Wformat=2 -Wcast-align -Wwrite-strings -fno-common)
if(PXE_WERROR)
  target_compile_options(pxe_flags INTERFACE -Werror)
endif()
target_compile_definitions(pxe_flags INTERFACE _GNU_SOURCE)
# The version is in a header, so that a new version recompiles only the files that use it.
file(CONFIGURE OUTPUT gen/proto/base/version.h CONTENT "#define PXE_VERSION \"${PROJECT_VERSION}\"\n")
target_include_directories(pxe_flags INTERFACE ${PROJECT_SOURCE_DIR})
if(PXE_TESTS)
  # Some hundred programs are linked: LLVM's linker takes half the time.
  find_program(PXE_LLD ld.lld)
  if(PXE_LLD)
    add_link_options(-fuse-ld=lld)
  endif()
endif()
if(PXE_SANITIZE)
  target_compile_options(pxe_flags INTERFACE -fsanitize=${PXE_SANITIZE} -fno-omit-frame-pointer -fno-sanitize-recover=all)
  target_link_options(pxe_flags INTERFACE -fsanitize=${PXE_SANITIZE})
endif()

# A script as bytes: DIR/first-boot.sh becomes the array first_boot_bytes in "DIR/first_boot_bytes.h".
function(pxe_embed script)
  set(path ${CMAKE_CURRENT_SOURCE_DIR}/${script})
  file(RELATIVE_PATH relative ${PROJECT_SOURCE_DIR} ${path})
  get_filename_component(directory ${relative} DIRECTORY)
  get_filename_component(name ${script} NAME_WE)
  string(MAKE_C_IDENTIFIER ${name}_bytes array)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${path})
  file(READ ${path} bytes HEX)
  string(REGEX REPLACE "(..)" "0x\\1," bytes ${bytes})
  file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/gen/${directory}/${array}.h
    CONTENT "static const unsigned char ${array}[] = {${bytes}0};\n")
endfunction()

# pxe_library(NAME LIBS...): every .c file in and below the folders named by DIRS, and their counterparts in compat/.
function(pxe_library name)
  cmake_parse_arguments(arg "" "" "DIRS;LIBS" ${ARGN})
  set(sources)
  foreach(dir ${arg_DIRS})
    file(GLOB_RECURSE found CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${dir}/*.c ${CMAKE_CURRENT_SOURCE_DIR}/compat/${dir}/*.c)
    list(APPEND sources ${found})
  endforeach()
  if(sources)
    add_library(${name} STATIC ${sources})
    target_link_libraries(${name} PRIVATE pxe_flags PUBLIC ${arg_LIBS})
    if(PXE_FUZZ)
      target_compile_options(${name} PRIVATE -fsanitize=fuzzer-no-link)
    endif()
    target_include_directories(${name} PUBLIC ${PROJECT_SOURCE_DIR})
  else()
    add_library(${name} INTERFACE)
    target_link_libraries(${name} INTERFACE ${arg_LIBS})
  endif()
endfunction()

add_subdirectory(proto)
add_subdirectory(store)
if(CMAKE_BUILD_TYPE MATCHES "^(Quick|Sanitized)$" AND NOT PXE_FUZZ)
  add_compile_options(-O0) # Tests spend their time in proto/ and store/. Optimizing the rest costs more than it saves.
endif()
add_subdirectory(node)
add_subdirectory(ctl)
add_subdirectory(deploy)
if(PXE_TESTS OR PXE_FUZZ)
  enable_testing()
  add_subdirectory(tests)
elseif(CMAKE_CROSSCOMPILING)
  # Linked with the same objects as pxed, golden_replay shows whether the target computes the same state. It is not installed.
  add_subdirectory(tests/golden)
endif()
