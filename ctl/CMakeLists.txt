# pxectl: talks to any node; depends on the formats of proto/, and on the pure planner of store/.
file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.c)
list(FILTER sources EXCLUDE REGEX "/pxectl\\.c$")
if(sources)
  add_library(pxe_ctl STATIC ${sources})
  target_link_libraries(pxe_ctl PRIVATE pxe_flags PUBLIC pxe_boot pxe_plan pxe_msg pxe_cred pxe_wire pxe_template pxe_rule pxe_value pxe_filter pxe_patch pxe_finding pxe_host pxe_download PkgConfig::ZMQ PkgConfig::GNUTLS
    PkgConfig::CURL PkgConfig::ARCHIVE PkgConfig::UDFREAD PkgConfig::ZLIB PkgConfig::ZSTD Threads::Threads)
endif()
if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/pxectl.c)
  add_executable(pxectl pxectl.c)
  target_link_libraries(pxectl PRIVATE pxe_flags pxe_ctl)
  install(TARGETS pxectl RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
endif()
