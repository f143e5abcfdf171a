# The daemon: a folder per service, and pxed itself.
file(GLOB services LIST_DIRECTORIES true RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*)
set(dirs)
foreach(entry ${services})
  if(IS_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/${entry})
    list(APPEND dirs ${entry})
  endif()
endforeach()
pxe_library(pxe_node DIRS ${dirs}
  LIBS pxe_replica pxe_blob pxe_wire pxe_msg pxe_cred pxe_value pxe_finding pxe_host pxe_download PkgConfig::MHD PkgConfig::SYSTEMD
  PkgConfig::MNL)

# The web page, as bytes: "node/web/page_bytes.h". The scripts in the order in which they are read.
set(page_scripts draw stages words talk lists view table form question choices help causes objects work remarks
  versions loaders recipe images import bulk machines graphs audit act story rollout_start rollouts main)
set(page_header ${PROJECT_BINARY_DIR}/gen/node/web/page_bytes.h)
file(GLOB page_parts CONFIGURE_DEPENDS web/*.html web/*.css web/*.js web/*.cmake)
list(JOIN page_scripts " " page_order)
add_custom_command(OUTPUT ${page_header}
  COMMAND ${CMAKE_COMMAND} -DFROM=${CMAKE_CURRENT_SOURCE_DIR}/web -DTO=${page_header} "-DSCRIPTS=${page_order}"
    -P ${CMAKE_CURRENT_SOURCE_DIR}/web/embed.cmake
  DEPENDS ${page_parts} VERBATIM)
target_sources(pxe_node PRIVATE ${page_header})
target_include_directories(pxe_node PRIVATE ${PROJECT_BINARY_DIR}/gen)

if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/pxed.c)
  add_executable(pxed pxed.c)
  target_link_libraries(pxed PRIVATE pxe_flags pxe_node)
  install(TARGETS pxed RUNTIME DESTINATION ${CMAKE_INSTALL_SBINDIR})
endif()
