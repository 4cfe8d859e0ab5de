package io.lumeo.cluster.metadata.files;

import io.lumeo.common.binary.BinaryDecoder;
import io.lumeo.common.binary.BinaryEncoder;
import java.util.List;

/// A reference from a version, part or pending upload to a [FileSpanRow].
///
/// @param id usually the index of the command that added the span. It never leaves a master
public record FileSpanRef(long id, int lengthBytes) {
  public static FileSpanRef read(BinaryDecoder in) {
    return new FileSpanRef(in.number(), in.integer());
  }

  public void write(BinaryEncoder out) {
    out.number(id).number(lengthBytes);
  }

  static long totalBytes(List<FileSpanRef> spans) {
    return spans.stream().mapToLong(FileSpanRef::lengthBytes).sum();
  }
}
