package io.lumeo.cli.pools;

import io.lumeo.cli.CliSession;
import io.lumeo.cli.Entry;
import java.util.List;

/// The verbs that only Lumeo's own pools have. They join the shared `pool` and `volume` commands.

public final class PoolVerbs {
  private PoolVerbs() {}

  /// Their entries.
  public static List<Entry> entries(CliSession session) {
    return List.of(
        new Entry(
            "pool create",
            "Makes a pool: in a directory of its own, or in the two files or block devices given by --meta and --data.",
            () -> new PoolCreate(session)),
        new Entry(
            "pool status",
            "Prints the pool's status line exactly as the kernel's dm-thin prints it.",
            () -> new PoolStatus(session)),
        new Entry(
            "pool message", "Sends one of the kernel's messages.", () -> new PoolMessage(session)),
        new Entry(
            "pool check",
            "Checks the metadata of a pool that nobody has open: structure and reference counts.",
            () -> new PoolCheck(session)),
        new Entry(
            "pool dump",
            "Prints the metadata of a pool that nobody has open, as thin_dump's XML.",
            () -> new PoolDump(session)),
        new Entry(
            "pool repair",
            "Makes sound metadata of what can be read of the damaged, and names what is lost.",
            () -> new PoolRepair(session)),
        new Entry(
            "pool restore", "Makes the metadata anew from a dump.", () -> new PoolRestore(session)),
        new Entry(
            "volume mount",
            "Mounts the file system of a volume or snapshot that 'lumeo up' serves; for root.",
            () -> new VolumeMount(session)),
        new Entry(
            "volume umount",
            "Unmounts a volume and takes away all that 'mount' set up for it.",
            () -> new VolumeUmount(session)),
        new Entry(
            "snapshot mount",
            "Mount the file system of a snapshot read-only; requires root.",
            () -> new VolumeMount(session)),
        new Entry("snapshot umount", "Unmount a snapshot.", () -> new VolumeUmount(session)));
  }
}
