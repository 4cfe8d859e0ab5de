package io.lumeo.cluster.driver;

import java.util.List;

/// The result of reloading a datanode's disk configuration.
///
/// @param added the names of new disks
/// @param grown the disks whose capacity was increased
/// @param changed the disks that were otherwise changed or removed, which takes effect at the next
///   restart
public record AddedDisksView(
    String node, List<String> added, List<String> grown, List<String> changed) {}
