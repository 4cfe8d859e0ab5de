/// The contents of volumes: extents, deltas, checksums and inspections.
package io.lumeo.storage.content;
