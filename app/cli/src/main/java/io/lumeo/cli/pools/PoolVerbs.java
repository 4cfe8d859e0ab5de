package io.lumeo.cli.pools;

import io.lumeo.cli.CliSession;
import io.lumeo.cli.Entry;
import java.util.List;

/// The `pool` and `volume` subcommands that apply only to Lumeo's own pools.

public final class PoolVerbs {
  private PoolVerbs() {}

  /// Their entries.
  public static List<Entry> entries(CliSession session) {
    return List.of(
        new Entry(
            "pool create",
            "Create a pool in a directory, or on the devices given by --meta and --data.",
            () -> new PoolCreate(session)),
        new Entry(
            "pool status",
            "Print the pool's status line in dm-thin format.",
            () -> new PoolStatus(session)),
        new Entry(
            "pool message", "Send a dm-thin target message to the pool.", () -> new PoolMessage(session)),
        new Entry(
            "pool check",
            "Check the metadata of an offline pool.",
            () -> new PoolCheck(session)),
        new Entry(
            "pool dump",
            "Print the metadata of an offline pool as thin_dump XML.",
            () -> new PoolDump(session)),
        new Entry(
            "pool repair",
            "Repair damaged metadata and report any lost data.",
            () -> new PoolRepair(session)),
        new Entry(
            "pool restore", "Rebuild the metadata from an XML dump.", () -> new PoolRestore(session)),
        new Entry(
            "volume mount",
            "Mount a volume of a running pool or cluster; requires root.",
            () -> new VolumeMount(session)),
        new Entry(
            "volume umount",
            "Unmount a volume and detach its device.",
            () -> new VolumeUmount(session)),
        new Entry(
            "snapshot mount",
            "Mount the file system of a snapshot read-only; requires root.",
            () -> new VolumeMount(session)),
        new Entry("snapshot umount", "Unmount a snapshot.", () -> new VolumeUmount(session)));
  }
}
