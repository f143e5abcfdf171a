# The agent, which runs on the machines. pxectl looks for it in ../lib/pxecluster, as seen from the program.
file(GLOB sources CONFIGURE_DEPENDS *.c)
list(FILTER sources EXCLUDE REGEX "/main\\.c$")
add_library(pxe_agent STATIC ${sources})
target_link_libraries(pxe_agent PRIVATE pxe_flags
  PUBLIC pxe_value pxe_msg pxe_host pxe_download PkgConfig::ZSTD PkgConfig::FDISK PkgConfig::BLKID Threads::Threads)
add_executable(pxe-agent main.c)
target_link_libraries(pxe-agent PRIVATE pxe_flags pxe_agent)
target_link_options(pxe-agent PRIVATE LINKER:--as-needed)
set_target_properties(pxe-agent PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/lib/pxecluster)
install(TARGETS pxe-agent RUNTIME DESTINATION lib/pxecluster)
