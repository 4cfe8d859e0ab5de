/// Protocol types for files.
package io.lumeo.cluster.protocol.files;
