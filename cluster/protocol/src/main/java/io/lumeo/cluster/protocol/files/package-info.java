/// The messages about files.
package io.lumeo.cluster.protocol.files;
