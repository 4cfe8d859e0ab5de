package io.lumeo.service;

import io.lumeo.agent.ManagedHost;
import io.lumeo.configuration.Configuration;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.naming.VolumeNameResolver;
import java.util.Optional;
import java.util.function.Function;

/// A system that is ready for changes.
///
/// @param configuration empty if none covers the system
/// @param resolverFactory resolves names in an inventory of the system
public record StorageSystemHandle(
    ManagedHost host,
    Optional<Configuration> configuration,
    Function<Inventory, VolumeNameResolver> resolverFactory) {}
