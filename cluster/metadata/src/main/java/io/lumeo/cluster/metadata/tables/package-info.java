/// The mutable rows and indexes of the state.
package io.lumeo.cluster.metadata.tables;
