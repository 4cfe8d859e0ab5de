package io.lumeo.service;

import io.lumeo.storage.StorageFailure;
import java.util.List;

/// Rows from several hosts, some of which may not have answered.
///
/// @param answered the number of hosts that answered
/// @param failures one for each other host
public record HostResults<T>(List<T> rows, int answered, List<StorageFailure> failures) {}
