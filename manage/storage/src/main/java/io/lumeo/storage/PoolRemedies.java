package io.lumeo.storage;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The advice that only a pool's driver can give. In all texts `{name}` stands for the pool or
/// volume, and in commands `{value}` for the new size, the devices or the task.
///
/// @param commands [Change#kind] → the driver's own command line, used instead of the shared one
/// @param check how to get the pool's metadata checked, as a sentence
/// @param checkCommand a command that checks it and changes nothing, or null
/// @param addSpace how to give the pool more space when Lumeo finds none to add, as a sentence
public record PoolRemedies(
    Map<String, String> commands, String check, @Nullable String checkCommand, String addSpace) {}
