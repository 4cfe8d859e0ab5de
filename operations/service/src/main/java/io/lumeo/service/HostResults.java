package io.lumeo.service;

import io.lumeo.block.StorageException;
import java.util.List;

/// Rows collected from several hosts, some of which may be unreachable.
///
/// @param reachableCount the number of hosts that responded
/// @param failures one for each unreachable host
public record HostResults<T>(List<T> rows, int reachableCount, List<StorageException> failures) {}
