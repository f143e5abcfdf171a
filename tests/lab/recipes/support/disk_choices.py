"""The table of machines and disk rules that the agent, the recipes' one_disk and a node's prediction must pass.
set_disks() describes the format of a machine."""


def disk(size, **more):
    return {"size": size // 512} | more


def nvme(size, transport="pcie", **more):
    return disk(size, bus=f"nvme/nvme{size}", **more) | {"device/transport": transport}


# The capacities of real drives, by their labels.
GB480, GB480_OTHER, GB500, GB512, GB960, GB1024 = 480103981056, 480036847616, 500107862016, 512110190592, 960197124096, 1024209543168
TB1, TB1_2, TB1_92, TB2 = 1000204886016, 1200243695616, 1920383410176, 2000398934016
TB7_68, TB8, TB15_36 = 7681501126656, 8001563222016, 15362991415296

HDD = {"queue/rotational": 1}
STICK = disk(16 * 10**9, bus="usb1/1-1/host20/target20:0:0/20:0:0:0", removable=1)
USB_DISK = disk(TB2, bus="usb2/2-1/host21/target21:0:0/21:0:0:0")
SD_CARD = disk(32 * 10**9, bus="mmc0/mmc0:0001") | {"device/type": "SD"}
FC = disk(TB8, bus="host22/rport-22:0-0/target22:0:0/22:0:0:1", udev="ID_SCSI_SERIAL=LUN1") | {"/sys/class/fc_host/host22/symbolic_name": "HBA"}
ISCSI = disk(10**11, bus="host23/session1/target23:0:0/23:0:0:1") | {"/sys/class/iscsi_host/host23/netdev": "eth0"}
SRP = disk(TB1, bus="host24/target24:0:0/24:0:0:1") | {"device/../../srp_host/host24/uevent": ""}
NO_DISKS = {"loop0": {"device": None}, "md127": {"device": None, "md/level": "raid1"}, "sr0": {"device/type": 5}, "sdz": {"size": 0},
            "vdz": {"ro": 1}}
PCI = "/sys/bus/pci/devices/0000:"
DRIVERS = {PCI + "00:17.0/class": "0x010601", PCI + "00:17.0/driver": "ahci", PCI + "00:1f.4/class": "0x0c0500"}
NO_DRIVER = {PCI + "18:00.0/class": "0x010400"}

MACHINES = {
    "no disk": NO_DISKS,
    "one disk": {"sda": disk(TB1) | DRIVERS} | NO_DISKS,
    "RAID volume": {"sda": disk(TB1, removable=1)},  # as the driver aacraid marks its volumes
    "RAID volume and NVMe": {"sda": disk(TB1, removable=1), "nvme0n1": nvme(GB960)},
    "Smart Array": {"cciss!c0d0": disk(TB1, bus="cciss0/c0d0")},
    "eMMC": {"mmcblk0": SD_CARD | {"device/type": "MMC"}, "mmcblk0boot0": {"ro": 1}},
    "external only": {"sda": STICK, "sdb": USB_DISK, "mmcblk0": SD_CARD},
    "USB disk only": {"sda": USB_DISK},
    "SD card only": {"mmcblk0": SD_CARD},
    "SAN only": {"sda": FC},
    "iSCSI only": {"sda": ISCSI},
    "local and external": {"sda": FC, "sdb": ISCSI, "sdc": disk(GB480), "sdd": STICK, "sde": USB_DISK, "mmcblk0": SD_CARD},
    "two paths": {"sda": FC, "sdb": FC | {"bus": "host22/rport-22:0-1/target22:0:1/22:0:1:1"}},
    "NVMe over TCP": {"nvme0n1": nvme(10**11, "tcp"), "sda": disk(GB480)},
    "NVMe over FC, multipath": {"nvme0n1": disk(TB1, bus="nvme-subsys0") | {"device/nvme0/transport": "fc"}},
    "SRP": {"sda": SRP},
    "Ceph": {"rbd0": disk(TB1, bus="rbd/0")},
    "no driver": {"sda": disk(TB1, udev="ID_SERIAL_SHORT=A") | DRIVERS | NO_DRIVER},
    "1 TB and 960 GB": {"sda": disk(TB1), "sdb": disk(GB960)},
    "two 480 GB": {"sda": disk(GB480), "sdb": disk(GB480_OTHER), "sdc": disk(TB2)},
    "two 1 TB": {"sda": disk(TB1), "sdb": disk(GB1024)},
    "sizes": {f"sd{letter}": disk(size) for letter, size in zip("abcdefghi", [GB480, GB500, GB512, TB1_2, TB1_92, TB2, TB7_68, TB8, TB15_36])},
    "small NVMe": {"sda": disk(TB1_92), "sdb": disk(TB7_68), "nvme0n1": nvme(GB480)},
    "large NVMe": {"sda": disk(GB480), "sdb": disk(TB8) | HDD, "sdc": disk(TB8) | HDD, "nvme0n1": nvme(TB1_92)},
    "serial numbers": {"sda": disk(TB1, udev="ID_SERIAL_SHORT=A\nID_SERIAL=Model_A", link="scsi-a,b=c"),
                       "sdb": disk(TB1, udev="ID_SCSI_SERIAL=B#1\nID_SERIAL_SHORT=600508b1"),
                       "vda": disk(TB1, udev="ID_SERIAL=C"), "nvme0n1": nvme(TB1) | {"device/serial": "D 1"}},
}

NONE = "no non-removable disk|0 non-removable disks"
SEVERAL = "(several|[2-9] non-removable) disks: set the variable disk"
NO_MATCH = "0 disks match|does not exist|not a whole, writable disk"
TWO_MATCH = "2 disks match"
HIDDEN = "storage controller 0000:18:00.0 has no driver"
REMOTE = "is a network volume"

# The machine, the variable `disk`, and the chosen disk or a pattern for the refusal.
CHOICES = [
    ("no disk", "", NONE),
    ("one disk", "", "/dev/sda"),
    ("RAID volume", "", "/dev/sda"),
    ("RAID volume and NVMe", "", SEVERAL),
    ("Smart Array", "", "/dev/cciss/c0d0"),
    ("eMMC", "", "/dev/mmcblk0"),

    ("external only", "smallest", NO_MATCH),
    ("external only", "type=usb", NO_MATCH),
    ("external only", "/dev/sda", "/dev/sda"),
    ("USB disk only", "", NONE),
    ("SD card only", "", NONE),
    ("SAN only", "", NONE),
    ("SAN only", "size=1TB..", NO_MATCH),
    ("SAN only", "serial=LUN1", "/dev/sda"),
    ("iSCSI only", "", NONE),
    ("local and external", "", "/dev/sdc"),
    ("local and external", "smallest", "/dev/sdc"),
    ("two paths", "serial=LUN1", TWO_MATCH),
    ("NVMe over TCP", "", SEVERAL),
    ("NVMe over TCP", "smallest", REMOTE),
    ("NVMe over TCP", "nvme0n1", "/dev/nvme0n1"),
    ("NVMe over FC, multipath", "", REMOTE),
    ("SRP", "", REMOTE),
    ("Ceph", "", REMOTE),

    ("no driver", "", HIDDEN),
    ("no driver", "type=ssd,smallest", HIDDEN),
    ("no driver", "sda", "/dev/sda"),
    ("no driver", "serial=A", "/dev/sda"),

    ("one disk", "size=400GB..1TB", "/dev/sda"),
    ("one disk", "size=1TB..1000GB", "/dev/sda"),
    ("one disk", "size=..999GB", NO_MATCH),
    ("one disk", "size=1001GB..", NO_MATCH),
    ("one disk", "size=931G..932GiB", "/dev/sda"),
    ("one disk", "size=..931GiB", NO_MATCH),
    ("1 TB and 960 GB", "size=400GB..1TB", TWO_MATCH),
    ("1 TB and 960 GB", "size=400GB..1TB,smallest", "/dev/sdb"),
    ("two 1 TB", "size=..1TB", TWO_MATCH),
    ("two 1 TB", "size=1024GB..1024GB", "/dev/sdb"),
    ("two 1 TB", f"size=..{TB1}", "/dev/sda"),
    ("sizes", "size=..0480GB", "/dev/sda"),
    ("sizes", "size=500GB..500GB", "/dev/sdb"),
    ("sizes", "size=1TB..1TB", NO_MATCH),
    ("sizes", "size=1.9 TB..1.9 TB", "/dev/sde"),
    ("sizes", "size=1.92TB..1920GB", "/dev/sde"),
    ("sizes", "size=2TB..2TB", "/dev/sdf"),
    ("sizes", "size=3TB..7.68TB", "/dev/sdg"),
    ("sizes", "size=9TB..15TB", "/dev/sdi"),
    ("sizes", "size=15.36TB..15.36TB", "/dev/sdi"),

    ("sizes", "size=501GB.., smallest", "/dev/sdc"),
    ("two 480 GB", "smallest", TWO_MATCH),
    ("two 1 TB", "smallest", TWO_MATCH),
    ("small NVMe", "smallest", "/dev/nvme0n1"),
    ("small NVMe", "type=ssd,smallest", "excludes the smaller NVMe disk nvme0n1"),
    ("small NVMe", "type=ssd,size=1TB..,smallest", "/dev/sda"),
    ("small NVMe", "type=nvme", "/dev/nvme0n1"),
    ("large NVMe", "type=ssd,smallest", "/dev/sda"),
    ("large NVMe", "type=ssd", "/dev/sda"),
    ("large NVMe", "type=hdd,smallest", TWO_MATCH),
    ("RAID volume and NVMe", "type=ssd", "/dev/sda"),

    ("serial numbers", "serial=A", "/dev/sda"),
    ("serial numbers", "serial=B_1", "/dev/sdb"),
    ("serial numbers", "serial=C", "/dev/vda"),
    ("serial numbers", "serial=D 1", "/dev/nvme0n1"),
    ("serial numbers", "serial=600508b1", NO_MATCH),
    ("serial numbers", "/dev/disk/by-id/scsi-a,b=c", "/dev/sda"),
    ("serial numbers", "disk/by-id/ata-Kim's vda,size=1TB..", "/dev/vda"),
    ("serial numbers", "sda,type=hdd", NO_MATCH),
    ("one disk", "sda1", NO_MATCH),
    ("one disk", "sr0", NO_MATCH),
    ("one disk", "vdz", NO_MATCH),
    ("one disk", "largest", NO_MATCH),
    *[("one disk", rule, "is not a rule") for rule in [
        "serial=", "sda,sdb", "smallest,", "smallest,smallest", "type=sdd", "typo=ssd", "size=1TB", "size=1TB..400GB", "size=..1.TB",
        "size=...5TB", "size=..1.0001TB", "size=..1 0TB", "size=..1tb", "size=..99999999TB", "size=1GB..2TB..3TB"]],
]

# The rows that an inventory cannot decide, and a pattern for what a node predicts instead.
UNPREDICTABLE = {
    **dict.fromkeys([("NVMe over TCP", "smallest"), ("NVMe over FC, multipath", ""), ("SRP", ""), ("Ceph", "")], "^chosen: .*network volume"),
    **dict.fromkeys([("no driver", ""), ("no driver", "type=ssd,smallest")], "^chosen: .*has no driver"),
    **dict.fromkeys([("serial numbers", "/dev/disk/by-id/scsi-a,b=c"), ("serial numbers", "disk/by-id/ata-Kim's vda,size=1TB.."),
                     ("one disk", "sda1"), ("one disk", "sr0"), ("one disk", "largest")], "^unknown: the inventory does not show"),
    ("serial numbers", "sda,type=hdd"): "^unknown: .*can change at each boot",
}
