/// Binary codecs for log entries and snapshots.
package io.lumeo.cluster.metadata.codec;
