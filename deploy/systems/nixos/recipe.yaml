title: NixOS (netboot files; runs from memory)
match:
  has: [bzImage|Image, initrd, netboot.ipxe]
kernel: bzImage|Image
initrd: [initrd]
# Each build has its own init path and kernel arguments.
values:
  init: {file: netboot.ipxe, after: "init="}
  params: {file: netboot.ipxe, after: "initrd=initrd ", until: line, default: ""}
args: "init=@{init} BOOTIF=01-{{mac_dash}} @{params}"
note: The arguments belong to this build. After you push another build, run add-os again.
memory: 4G
tried: not
tried_text: "Only recognition and URLs were tested, with placeholder files."
sources:
  - "nixpkgs: nixos/modules/installer/netboot/netboot.nix"
