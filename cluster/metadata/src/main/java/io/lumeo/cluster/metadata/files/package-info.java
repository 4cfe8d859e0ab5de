/// Files, their versions, uploads and segments.
package io.lumeo.cluster.metadata.files;
