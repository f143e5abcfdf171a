"""The kinds of identity. Each function makes a machine send its identifier, and returns the fields that declare its host."""

import uuid


def by_mac(machine):
    return {"mac": [machine.mac]}


def by_client_id(machine):
    """The firmware and the system are configured with it. iPXE derives its own from the MAC address."""
    text = f"id-of-{machine.name}"
    machine.send(61, text.encode(), "firmware", "system")
    machine.send(61, b"\x01" + bytes.fromhex(machine.mac.replace(":", "")), "ipxe")
    return {"client_id": text}


def by_uuid(machine, text=None):
    """The system does not send it."""
    machine.uuid = text or f"4c4c4544-0030-1038-8031-{machine.mac.replace(':', '')}"
    machine.send(97, b"\0" + uuid.UUID(machine.uuid).bytes_le, "firmware", "ipxe")
    return {"uuid": machine.uuid}


def by_circuit(machine):
    """The mode has plugged the machine into a port that is named after it."""
    return {"circuit": port_of(machine)}


def port_of(machine):
    return f"to-{machine.name}"
