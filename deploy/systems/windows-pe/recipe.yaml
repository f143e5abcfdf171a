title: Windows PE (ISO; x64 UEFI only)
names: [winpe]
match:
  has: [sources/boot.wim]
chain: wimboot
kernel: sources/boot.wim
note: The profile starts Windows PE and installs nothing. It needs wimboot.
remedy: "To add wimboot: pxectl image add-loaders wimboot --from FILE."
memory: 2G
tried: not
tried_text: "It has not been tried with Windows. Only recognition and the profile were tested, with a stand-in medium."
sources:
  - "Sources of wimboot 2.9.0"
