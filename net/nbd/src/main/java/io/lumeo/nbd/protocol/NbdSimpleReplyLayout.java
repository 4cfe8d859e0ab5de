package io.lumeo.nbd.protocol;

import static io.lumeo.nbd.protocol.NbdProtocol.U32;
import static io.lumeo.nbd.protocol.NbdProtocol.U64;
import static java.lang.foreign.MemoryLayout.PathElement.groupElement;

import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.StructLayout;

/// The wire layout of a simple reply. A READ's data follows it.
public final class NbdSimpleReplyLayout {
  public static final int MAGIC = 0x67446698;

  private static final StructLayout LAYOUT =
      MemoryLayout.structLayout(
          U32.withName("magic"), U32.withName("error"), U64.withName("cookie"));

  public static final int BYTES = (int) LAYOUT.byteSize();

  private static final long ERROR_AT = LAYOUT.byteOffset(groupElement("error"));
  private static final long COOKIE_AT = LAYOUT.byteOffset(groupElement("cookie"));

  private NbdSimpleReplyLayout() {}

  public static int error(MemorySegment segment, long at) {
    return segment.get(U32, at + ERROR_AT);
  }

  public static long cookie(MemorySegment segment, long at) {
    return segment.get(U64, at + COOKIE_AT);
  }

  public static void write(MemorySegment segment, long at, int error, long cookie) {
    segment.set(U32, at, MAGIC);
    segment.set(U32, at + ERROR_AT, error);
    segment.set(U64, at + COOKIE_AT, cookie);
  }
}
