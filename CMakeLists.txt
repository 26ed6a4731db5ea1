# Defines how modules and programs are declared. The CMakeLists.txt of each folder declares its own;
# `core/README.md` and `sim/README.md` show the levels of the modules.
cmake_minimum_required(VERSION 4.4)
file(STRINGS core/base/include/base/version.h version REGEX "define QUORATE_VERSION")
string(REGEX MATCH "[0-9.]+" version "${version}")
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS core/base/include/base/version.h)
project(quorate VERSION ${version} LANGUAGES C ASM)

# Clang builds the presets with sanitizers and the one for arm64.
set(least_GNU 16)
set(least_Clang 22)
if(NOT DEFINED least_${CMAKE_C_COMPILER_ID} OR CMAKE_C_COMPILER_VERSION VERSION_LESS least_${CMAKE_C_COMPILER_ID})
    message(FATAL_ERROR "Quorate needs GCC ${least_GNU} or Clang ${least_Clang}, but ${CMAKE_C_COMPILER} is "
                        "${CMAKE_C_COMPILER_ID} ${CMAKE_C_COMPILER_VERSION}. See docs/start/install.md, and "
                        "remove ${CMAKE_BINARY_DIR} after you have changed the compiler.")
endif()

option(QUORATE_WERROR "warnings are errors" OFF)
option(QUORATE_OPTIMISE_ALL "-O2 also for code in which runs spend little time" OFF)
option(QUORATE_SANITIZE "AddressSanitizer and UndefinedBehaviorSanitizer" OFF)
option(QUORATE_COVERAGE "gcov counters" OFF)
option(QUORATE_FUZZ "build the libFuzzer targets (clang only)" OFF)
set(QUORATE_PROFILE "" CACHE STRING "generate or use: the two builds of packaging/tune (gcc only)")
# Code for one architecture lies in directories of this name. A build for a third architecture runs no unmodified
# programs, and reads binaries as those of x86-64.
set(QUORATE_ARCH x86_64)
if(CMAKE_SYSTEM_PROCESSOR STREQUAL aarch64)
    set(QUORATE_ARCH arm64)
endif()
include(CMakeDependentOption)
cmake_dependent_option(QUORATE_NATIVE "unmodified programs in the simulator (x86-64 and arm64)" ON
                       "CMAKE_SYSTEM_PROCESSOR MATCHES ^x86_64$|^aarch64$;CMAKE_SIZEOF_VOID_P EQUAL 8" OFF)

set(CMAKE_C_STANDARD 23)
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_C_EXTENSIONS OFF)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
# Line numbers are enough for a backtrace; the preset `debug` has the variables, too.
set(CMAKE_C_FLAGS_RELEASE "-O2 -g1 -pipe")

# For determinism: floating-point operations are not fused, and signed overflow wraps.
add_compile_options(-Wall -Wextra -Wshadow -Wstrict-prototypes
                    -Wmissing-prototypes -Wpointer-arith -Wcast-qual -Wundef -Wvla -Wformat=2
                    -Wimplicit-fallthrough -fno-common -fno-strict-aliasing -fwrapv
                    -ffp-contract=off)
# Otherwise GCC leaves the rest of a union undefined if an initializer sets a smaller member. Clang zeroes it.
add_compile_options($<$<COMPILE_LANG_AND_ID:C,GNU>:-fzero-init-padding-bits=unions>)
# Likewise, `char` is signed everywhere.
if(NOT CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
    add_compile_options(-fsigned-char)
endif()
# Unlike gcc, clang warns of protobuf-c's macros, of initializers that leave fields zero, and of long strings in tables.
if(CMAKE_C_COMPILER_ID STREQUAL "Clang")
    add_compile_options(-Wno-cast-qual -Wno-missing-field-initializers -Wno-string-concatenation)
endif()
# Assertions print paths below the source tree, so that no output depends on the machine's paths.
add_compile_options(-ffile-prefix-map=${CMAKE_SOURCE_DIR}/=)
# All checkouts share the objects in ccache, because it gives the compiler paths relative to the build directory.
# Builds that count branches do without it: their objects contain the absolute paths of the counters.
find_program(CCACHE ccache)
if(CCACHE AND NOT CMAKE_C_COMPILER_LAUNCHER AND NOT QUORATE_COVERAGE AND NOT QUORATE_PROFILE)
    set(CMAKE_C_COMPILER_LAUNCHER env CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_NOHASHDIR=1 CCACHE_DEPEND=1 ${CCACHE})
    cmake_path(RELATIVE_PATH CMAKE_SOURCE_DIR BASE_DIRECTORY ${CMAKE_BINARY_DIR} OUTPUT_VARIABLE relative_source)
    add_compile_options(-ffile-prefix-map=${relative_source}/=)
endif()
if(QUORATE_WERROR)
    list(PREPEND CMAKE_C_COMPILER_LAUNCHER ${CMAKE_SOURCE_DIR}/packaging/fail-on-warning)
endif()
if(QUORATE_SANITIZE)
    add_compile_options(-fsanitize=address,undefined -fno-sanitize-recover=all
                        -fno-omit-frame-pointer)
    # The sanitizers' data is full of pointers. At a fixed address, a program links and starts a third sooner.
    add_link_options(-fsanitize=address,undefined -no-pie)
    # GCC's runtimes may be in a directory that the loader does not search.
    add_link_options("$<$<LINK_LANG_AND_ID:C,GNU>:-static-libasan;-static-libubsan>")
    add_compile_definitions(QUORATE_SANITIZE=1)
endif()
if(QUORATE_COVERAGE)
    add_compile_options(--coverage)
    add_link_options(--coverage)
endif()
# Only branches are counted: profiles of values allocate memory during a node's turn, and gain little.
if(QUORATE_PROFILE STREQUAL "generate")
    add_compile_options(-fprofile-arcs -fno-semantic-interposition)
    add_link_options(-fprofile-arcs)
elseif(QUORATE_PROFILE STREQUAL "use")
    # `ar` can index objects without machine code only with a plugin, which comes with Debian's own gcc.
    add_compile_options(-fprofile-use -fno-profile-values -fno-vpt -Wno-missing-profile -flto -ffat-lto-objects
                        -fno-semantic-interposition)
    add_link_options(-flto=auto)
endif()
if(QUORATE_FUZZ)
    add_compile_options(-fsanitize=fuzzer-no-link)
endif()

find_package(PkgConfig REQUIRED)
pkg_check_modules(UV REQUIRED IMPORTED_TARGET libuv>=1.44)
pkg_check_modules(OPENSSL REQUIRED IMPORTED_TARGET openssl>=3.0)
pkg_check_modules(CARES REQUIRED IMPORTED_TARGET libcares>=1.18)
pkg_check_modules(NGHTTP2 REQUIRED IMPORTED_TARGET libnghttp2>=1.52)
pkg_check_modules(PROTOBUF_C REQUIRED IMPORTED_TARGET libprotobuf-c>=1.4)
pkg_check_modules(JSON_C REQUIRED IMPORTED_TARGET json-c>=0.16)
pkg_check_modules(NETTLE REQUIRED IMPORTED_TARGET nettle)
pkg_check_modules(YAML REQUIRED IMPORTED_TARGET yaml-0.1)
pkg_check_modules(EXPAT REQUIRED IMPORTED_TARGET expat>=2.4)
pkg_check_modules(ZLIB REQUIRED IMPORTED_TARGET zlib>=1.2.11)
pkg_check_modules(SQLITE REQUIRED IMPORTED_TARGET sqlite3>=3.40)
pkg_check_modules(CMOCKA REQUIRED IMPORTED_TARGET cmocka>=1.1)
pkg_check_modules(SECCOMP REQUIRED IMPORTED_TARGET libseccomp>=2.5)
find_program(PROTOC_C protoc-c REQUIRED)

include(packaging/optimisation.cmake)

# quorate_module(NAME [DEPS module...] [LIBS library...] [DIRS directory...])
# Declares the static library NAME from the sources of the folder. Its public headers are in `include/`; other
# headers are private. DEPS are the modules that it may use: no other is on its include path.
# DIRS are the subdirectories in which a large module groups its sources by subject.
function(quorate_module name)
    cmake_parse_arguments(M "" "" "DEPS;LIBS;DIRS;SOURCES" ${ARGN})
    list(TRANSFORM M_DIRS APPEND /*.c)
    file(GLOB sources CONFIGURE_DEPENDS *.c ${QUORATE_ARCH}/*.c ${M_DIRS})
    add_library(${name} STATIC ${sources} ${M_SOURCES})
    target_include_directories(${name} PUBLIC ${CMAKE_CURRENT_SOURCE_DIR}/include
                                       PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
    target_link_libraries(${name} PUBLIC ${M_DEPS} PRIVATE ${M_LIBS})
    quorate_optimise(${name})
    set_property(GLOBAL APPEND PROPERTY QUORATE_MODULES ${name})
endfunction()

# embed(FILE SYMBOL): makes the file a part of the program, so that it needs nothing from the source tree.
function(embed file symbol)
    set(source ${CMAKE_CURRENT_BINARY_DIR}/${symbol}.c)
    file(CONFIGURE OUTPUT ${source} CONTENT "const char @symbol@[] = {\n#embed \"@file@\" suffix(,)\n0};\n" @ONLY)
    set(embedded ${embedded} ${source} PARENT_SCOPE)
endfunction()

enable_testing()
add_subdirectory(core)
add_subdirectory(sim)
add_custom_target(programs DEPENDS quorate quorated quoratectl)
add_subdirectory(tests)
add_subdirectory(packaging)
