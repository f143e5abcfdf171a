title: NixOS ISO
names: [nixos]
match:
  has: [nix-store.squashfs]
refuse: >-
  Its initrd looks for the ISO on a local drive and cannot fetch it from the network.
  Push a directory with the NixOS netboot files instead: bzImage, initrd and netboot.ipxe.
sources:
  - "nixpkgs: nixos/modules/installer/netboot/netboot.nix"
