# What the cluster agrees on, and how it is kept. raft, model and plan are pure; kv, transport and blob are edge files.
pxe_library(pxe_raft DIRS raft LIBS pxe_base)
pxe_library(pxe_model DIRS model LIBS pxe_msg pxe_rule PkgConfig::SODIUM m)
pxe_library(pxe_plan DIRS plan LIBS pxe_model)
pxe_library(pxe_kv DIRS kv LIBS pxe_base pxe_pb PkgConfig::LMDB PkgConfig::XXHASH PkgConfig::UV Threads::Threads)
pxe_library(pxe_transport DIRS transport LIBS pxe_base pxe_pb PkgConfig::ZMQ PkgConfig::UV PkgConfig::SODIUM)
pxe_library(pxe_leader DIRS leader LIBS pxe_model pxe_raft)
pxe_library(pxe_replica DIRS replica LIBS pxe_leader pxe_raft pxe_model pxe_kv pxe_transport pxe_msg)
pxe_library(pxe_blob DIRS blob LIBS pxe_base PkgConfig::CURL PkgConfig::UV Threads::Threads)
