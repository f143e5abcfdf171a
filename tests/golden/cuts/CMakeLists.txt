# For each VERSION: golden_cuts_record tests/golden/VERSION* | xz -9e >tests/golden/cuts/VERSION.cuts.xz
add_executable(golden_cuts_record EXCLUDE_FROM_ALL record.c ../replay_log.c ../replay_node.c ../replay_trial.c)
target_link_libraries(golden_cuts_record PRIVATE pxe_flags pxe_model pxe_cred PkgConfig::LMDB PkgConfig::ARCHIVE)
