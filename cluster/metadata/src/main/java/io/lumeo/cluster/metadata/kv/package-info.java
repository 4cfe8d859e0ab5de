/// The ordered key-value store that holds the file namespace.
package io.lumeo.cluster.metadata.kv;
