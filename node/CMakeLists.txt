# The daemon: pxed and every directory but that of the agent, which is a program of its own.
file(GLOB_RECURSE dirs RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS *.c)
list(TRANSFORM dirs REPLACE "/.*" "")
list(REMOVE_DUPLICATES dirs)
list(FILTER dirs EXCLUDE REGEX "^(agent|boot|.*[.]c)$")
# pxectl links this library too, to preview the boots of a site file.
pxe_library(pxe_boot DIRS boot LIBS pxe_plan pxe_wire pxe_msg pxe_cred pxe_template pxe_rule)
target_include_directories(pxe_boot PRIVATE ${PROJECT_BINARY_DIR}/gen)
pxe_library(pxe_node DIRS ${dirs}
  LIBS pxe_boot pxe_replica pxe_plan pxe_blob pxe_wire pxe_msg pxe_cred pxe_value pxe_filter pxe_patch pxe_finding pxe_host pxe_download PkgConfig::MHD PkgConfig::SYSTEMD)

# The web page, as bytes: "node/manage/web/page_bytes.h".
set(web ${CMAKE_CURRENT_SOURCE_DIR}/manage/web)
set(page_header ${PROJECT_BINARY_DIR}/gen/node/manage/web/page_bytes.h)
file(GLOB_RECURSE page_parts CONFIGURE_DEPENDS ${web}/*.html ${web}/*.css ${web}/*.js ${web}/*.cmake)
add_custom_command(OUTPUT ${page_header}
  COMMAND ${CMAKE_COMMAND} -DFROM=${web} -DTO=${page_header} -P ${web}/embed.cmake
  DEPENDS ${page_parts} VERBATIM)
target_sources(pxe_node PRIVATE ${page_header})
# clang-tidy needs these headers, but no object of the product.
add_custom_target(generated_headers DEPENDS ${page_header} pxe_pb)
target_include_directories(pxe_node PRIVATE ${PROJECT_BINARY_DIR}/gen)

pxe_embed(boot/installed/first-boot.sh)
pxe_embed(boot/installed/move-seed.sh)
# For the hosts that earlier releases have installed.
install(PROGRAMS boot/installed/move-seed.sh DESTINATION share/pxecluster)

if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/pxed.c)
  add_executable(pxed pxed.c zmq_accept.c)
  target_link_libraries(pxed PRIVATE pxe_flags pxe_node)
  install(TARGETS pxed RUNTIME DESTINATION ${CMAKE_INSTALL_SBINDIR})
endif()

add_subdirectory(agent)
