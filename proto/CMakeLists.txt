# The base library and the formats: wire codecs, messages, YAML, credentials. No policy.
pxe_library(pxe_base DIRS base diag LIBS PkgConfig::PROTOBUF_C PkgConfig::GNUTLS PkgConfig::SODIUM)
# The agent's image may have the libraries of another release of Debian, and each release has another soname of libunistring.
target_link_libraries(pxe_base INTERFACE "$<IF:$<STREQUAL:$<TARGET_PROPERTY:NAME>,pxe-agent>,${UNISTRING_STATIC},${UNISTRING}>")
pxe_library(pxe_wire DIRS wire LIBS pxe_base PkgConfig::XXHASH)

# Messages: generated from proto/msg/*.proto by protoc-c into the build tree, included as "proto/msg/NAME.pb-c.h".
find_program(PROTOC_C protoc-c REQUIRED)
file(GLOB protos CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/msg/*.proto)
set(generated)
set(includes)
foreach(proto ${protos})
  get_filename_component(stem ${proto} NAME_WE)
  list(APPEND generated ${PROJECT_BINARY_DIR}/gen/proto/msg/${stem}.pb-c.c ${PROJECT_BINARY_DIR}/gen/proto/msg/${stem}.pb-c.h)
  string(APPEND includes "#include \"proto/msg/${stem}.pb-c.c\"\n")
endforeach()
add_custom_command(OUTPUT ${generated}
  COMMAND ${PROTOC_C} -I${PROJECT_SOURCE_DIR} --c_out=${PROJECT_BINARY_DIR}/gen ${protos}
  DEPENDS ${protos} VERBATIM)
# The generated files change together and consist mostly of headers, so they are one translation unit.
file(CONFIGURE OUTPUT messages.c CONTENT "${includes}")
set_source_files_properties(${generated} PROPERTIES HEADER_FILE_ONLY ON)
add_library(pxe_pb STATIC ${CMAKE_CURRENT_BINARY_DIR}/messages.c ${generated})
target_include_directories(pxe_pb SYSTEM PUBLIC ${PROJECT_BINARY_DIR}/gen)
target_link_libraries(pxe_pb PUBLIC PkgConfig::PROTOBUF_C)
target_compile_options(pxe_pb PRIVATE -w)
if(PXE_SANITIZE)
  target_compile_options(pxe_pb PRIVATE -fsanitize=${PXE_SANITIZE})
endif()

pxe_library(pxe_msg DIRS msg wording codec LIBS pxe_pb pxe_wire PkgConfig::JANSSON PkgConfig::SODIUM)
pxe_library(pxe_yaml DIRS yaml LIBS pxe_base PkgConfig::FYAML)
pxe_library(pxe_cred DIRS cred LIBS pxe_yaml pxe_pb pxe_wire PkgConfig::SODIUM)

# What this machine says of itself in /proc, and of its pxed in /run.
pxe_library(pxe_host DIRS host LIBS pxe_wire PkgConfig::SODIUM PkgConfig::MNL)
if(PXE_SANITIZE)
  target_compile_definitions(pxe_host PRIVATE PXE_SANITIZED)
endif()

# HTTP downloads, for pxectl, nodes and the agent.
pxe_library(pxe_download DIRS download LIBS pxe_base PkgConfig::CURL)

# Templates, for nodes that fill them in and for pxectl that checks them.
pxe_library(pxe_template DIRS template LIBS pxe_base)

# What an object of the configuration may say, for nodes that refuse by it and for pxectl that tells it first.
pxe_library(pxe_rule DIRS rule LIBS pxe_msg pxe_pb pxe_wire pxe_template pxe_yaml)

# Fields as text, for commands, site files, forms and the audit.
pxe_library(pxe_value DIRS value LIBS pxe_rule pxe_cred)

# The language that selects hosts.
pxe_library(pxe_filter DIRS filter LIBS pxe_rule)

# Options as changes of objects, and the steps of a change of many hosts.
pxe_library(pxe_patch DIRS patch LIBS pxe_value pxe_filter)

# Diagnoses of a Status, shared by status, health and doctor.
pxe_library(pxe_finding DIRS finding LIBS pxe_msg)

# For tests of upgrades: a program that knows one level more than there is.
set(PXE_LEVEL_MAX "" CACHE STRING "Highest level of the state, instead of the release's own")
if(PXE_LEVEL_MAX)
  set_source_files_properties(rule/rule_level.c PROPERTIES COMPILE_DEFINITIONS PXE_LEVEL_MAX=${PXE_LEVEL_MAX})
endif()
