/// The ordered key-value store that holds the file namespace.
///
/// Start with [KeyValueStore].
package io.lumeo.cluster.metadata.kv;
