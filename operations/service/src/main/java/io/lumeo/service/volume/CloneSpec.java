package io.lumeo.service.volume;

import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.property.PropertyValues;
import java.util.Collection;

/// A request for a writable clone, in the pool of its origin.
///
/// @param active whether it gets a device at once
/// @param properties they replace those that a clone keeps of its origin
public record CloneSpec(
    StorageAddress origin,
    String name,
    boolean active,
    Collection<String> tags,
    PropertyValues properties) {}
