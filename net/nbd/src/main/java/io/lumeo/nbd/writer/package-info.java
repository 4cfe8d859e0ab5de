/// Restricts each exported volume to one writer, and records its remote attachments.
package io.lumeo.nbd.writer;
