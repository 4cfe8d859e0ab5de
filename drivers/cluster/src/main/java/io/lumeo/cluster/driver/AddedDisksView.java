package io.lumeo.cluster.driver;

import java.util.List;

/// What a datanode has made of the disks in its configuration file.
///
/// @param added the names of the disks that it uses from now on
/// @param grown those that have a larger capacity from now on
/// @param changed those that the file describes differently or not at all, which holds from its
///   next start on
public record AddedDisksView(
    String node, List<String> added, List<String> grown, List<String> changed) {}
