title: Windows or Windows PE
match:
  has: [sources/boot.wim]
refuse: >-
  No recipe installs Windows. Windows PE starts through iPXE's wimboot, which is not included, and
  Setup needs its files on an SMB share. To start Windows PE, add wimboot to the image and write a
  profile with your own iPXE script.
sources:
  - "netboot.xyz: windows.ipxe"
