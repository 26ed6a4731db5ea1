# Defines how modules, programs and tests are declared. The CMakeLists.txt of each folder declares its own;
# `core/README.md` and `sim/README.md` show the levels of the modules.
cmake_minimum_required(VERSION 3.25)
project(quorate VERSION 0.1.0 LANGUAGES C ASM)

option(QUORATE_WERROR "warnings are errors" OFF)
option(QUORATE_SANITIZE "AddressSanitizer and UndefinedBehaviorSanitizer" OFF)
option(QUORATE_COVERAGE "gcov counters" OFF)
option(QUORATE_FUZZ "build the libFuzzer targets (clang only)" OFF)
set(QUORATE_PROFILE "" CACHE STRING "generate or use: the two builds of packaging/tune (gcc only)")
include(CMakeDependentOption)
cmake_dependent_option(QUORATE_NATIVE "unmodified programs in the simulator (x86-64 only)" ON
                       "CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64;CMAKE_SIZEOF_VOID_P EQUAL 8" OFF)

set(CMAKE_C_STANDARD 11)
set(CMAKE_C_EXTENSIONS OFF)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
set(CMAKE_C_FLAGS_RELEASE "-O2 -g")

# For determinism: floating-point operations are not fused, and signed overflow wraps.
add_compile_options(-Wall -Wextra $<$<BOOL:${QUORATE_WERROR}>:-Werror> -Wshadow -Wstrict-prototypes
                    -Wmissing-prototypes -Wpointer-arith -Wcast-qual -Wundef -Wvla -Wformat=2
                    -Wimplicit-fallthrough -fno-common -fno-strict-aliasing -fwrapv
                    -ffp-contract=off)
# Assertions print paths below the source tree, so that no output depends on the machine's paths.
add_compile_options(-ffile-prefix-map=${CMAKE_SOURCE_DIR}/=)
if(QUORATE_SANITIZE)
    add_compile_options(-fsanitize=address,undefined -fno-sanitize-recover=all
                        -fno-omit-frame-pointer)
    add_link_options(-fsanitize=address,undefined)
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
    add_compile_options(-fprofile-use -fno-profile-values -fno-vpt -Wno-missing-profile -flto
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
pkg_check_modules(SQLITE REQUIRED IMPORTED_TARGET sqlite3>=3.40)
pkg_check_modules(CMOCKA REQUIRED IMPORTED_TARGET cmocka>=1.1)
pkg_check_modules(SECCOMP REQUIRED IMPORTED_TARGET libseccomp>=2.5)
find_program(PROTOC_C protoc-c REQUIRED)

# quorate_module(NAME [DEPS module...] [LIBS library...])
# Declares the static library NAME from the sources of the folder. Its public headers are in `include/`; other
# headers are private. DEPS are the modules that it may use: no other is on its include path.
function(quorate_module name)
    cmake_parse_arguments(M "" "" "DEPS;LIBS;SOURCES" ${ARGN})
    file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.c)
    add_library(${name} STATIC ${sources} ${M_SOURCES})
    target_include_directories(${name} PUBLIC ${CMAKE_CURRENT_SOURCE_DIR}/include
                                       PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
    target_link_libraries(${name} PUBLIC ${M_DEPS} PRIVATE ${M_LIBS})
    set_property(GLOBAL APPEND PROPERTY QUORATE_MODULES ${name})
endfunction()

# `./dev test` runs as many computing tests at once as there are processors. Tests that wait for real time run
# beside them and must not wait for a processor as well, so the computing tests have a lower priority.
set(COMPUTES RESOURCE_GROUPS cores:1)
set(LOW_PRIORITY nice -n 15)

# `./dev test` runs only the tests of code that parses bytes from outside with sanitizers: they are built by
# the target `parsers` and have the label `parser`. `./dev test --all` runs the other tests with sanitizers,
# too.
add_custom_target(parsers)
function(label_parser test program)
    if(test MATCHES "^(fuzz|unit\\.core|unit\\.sim\\.(scenario|output\\.store))\\.")
        set_property(TEST ${test} APPEND PROPERTY LABELS parser)
        add_dependencies(parsers ${program})
    endif()
endfunction()

# Gives a target what the code of tests needs, and the libraries after its name.
function(quorate_test_code target)
    target_link_libraries(${target} PRIVATE ${ARGN} PkgConfig::CMOCKA)
    target_include_directories(${target} PRIVATE ${CMAKE_SOURCE_DIR}/tests)
    target_compile_options(${target} PRIVATE -Wno-missing-prototypes)
endfunction()

# quorate_tests(LIBS library... [SUPPORT source...]): declares a program and a test for each test_*.c of the
# folder. The SUPPORT files are compiled once and linked into each program.
function(quorate_tests)
    cmake_parse_arguments(T "" "" "LIBS;SUPPORT" ${ARGN})
    file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/test_*.c)
    file(RELATIVE_PATH place ${CMAKE_SOURCE_DIR}/tests ${CMAKE_CURRENT_SOURCE_DIR})
    string(REPLACE "/" "." place ${place})
    set(support)
    if(T_SUPPORT)
        add_library(${place}-support OBJECT ${T_SUPPORT})
        quorate_test_code(${place}-support ${T_LIBS})
        set(support $<TARGET_OBJECTS:${place}-support>)
    endif()
    foreach(source ${sources})
        get_filename_component(stem ${source} NAME_WE)
        string(REGEX REPLACE "^test_" "" stem ${stem})
        add_executable(${place}.${stem} ${source} ${support})
        quorate_test_code(${place}.${stem} ${T_LIBS})
        set_target_properties(${place}.${stem} PROPERTIES
            RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
        add_test(NAME ${place}.${stem} COMMAND ${LOW_PRIORITY} $<TARGET_FILE:${place}.${stem}>
                 WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
        set_tests_properties(${place}.${stem} PROPERTIES ${COMPUTES})
        label_parser(${place}.${stem} ${place}.${stem})
    endforeach()
endfunction()

# guest_programs(TARGET...): for programs that tests run unmodified in the simulator. They get no sanitizers
# and counters, which need more of a kernel than the stub has.
function(guest_programs)
    foreach(target ${ARGN})
        get_target_property(options ${target} COMPILE_OPTIONS)
        list(FILTER options EXCLUDE REGEX "sanitize|coverage")
        list(APPEND options -Wno-missing-prototypes)
        set_target_properties(${target} PROPERTIES COMPILE_OPTIONS "${options}" LINK_OPTIONS -pthread)
    endforeach()
endfunction()

# quorate_fuzz(NAME SOURCE LIBS library...): declares a fuzz target. The preset `fuzz` links it with
# libFuzzer. In all other presets it is a test that runs on the target's seeds and on random bytes.
function(quorate_fuzz name source)
    cmake_parse_arguments(F "" "" "LIBS" ${ARGN})
    add_executable(fuzz_${name} ${source})
    target_link_libraries(fuzz_${name} PRIVATE ${F_LIBS})
    target_compile_options(fuzz_${name} PRIVATE -Wno-missing-prototypes)
    set_target_properties(fuzz_${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/fuzz)
    if(QUORATE_FUZZ)
        target_link_options(fuzz_${name} PRIVATE -fsanitize=fuzzer)
    else()
        target_sources(fuzz_${name} PRIVATE ${CMAKE_SOURCE_DIR}/tests/fuzz/driver.c)
        add_test(NAME fuzz.${name}
                 COMMAND ${LOW_PRIORITY} $<TARGET_FILE:fuzz_${name}> ${CMAKE_SOURCE_DIR}/tests/fuzz/seeds/${name}
                 WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
        set_tests_properties(fuzz.${name} PROPERTIES ${COMPUTES})
        label_parser(fuzz.${name} fuzz_${name})
    endif()
endfunction()

enable_testing()
add_subdirectory(core)
add_subdirectory(sim)
add_custom_target(programs DEPENDS quorate quorated quoratectl)
add_subdirectory(tests)
add_subdirectory(packaging)
