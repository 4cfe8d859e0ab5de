package io.lumeo.cluster.metadata.files;

import io.lumeo.cluster.protocol.files.FileSpan;
import io.lumeo.common.binary.BinaryDecoder;
import io.lumeo.common.binary.BinaryEncoder;

/// A span with the number of its [FileSpanRef]s. Compaction updates its location for all of them.
record FileSpanRow(FileSpan span, long refCount) {
  static FileSpanRow decode(byte[] value) {
    var in = new BinaryDecoder(value);
    return new FileSpanRow(
        new FileSpan(in.number(), in.integer(), in.integer(), in.list(() -> (int) in.number())),
        in.number());
  }

  byte[] encode() {
    var out =
        new BinaryEncoder().number(span.segment()).number(span.offset()).number(span.lengthBytes());
    return out.list(span.checksums(), checksum -> out.number(Integer.toUnsignedLong(checksum)))
        .number(refCount)
        .drain();
  }
}
