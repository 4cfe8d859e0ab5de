package io.lumeo.nbd;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.nbd.protocol.NbdReplyChunkLayout;
import io.lumeo.nbd.protocol.NbdRequestLayout;
import io.lumeo.nbd.protocol.NbdSimpleReplyLayout;
import java.lang.foreign.MemorySegment;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

class WireLayoutTest {
  private final byte[] bytes = new byte[64];
  private final MemorySegment segment = MemorySegment.ofArray(bytes);

  @Test
  void requestMatchesTheProtocol() {
    NbdRequestLayout.write(
        segment, 1, 0x0011, 6, 0x0102030405060708L, 0x1112131415161718L, 0xfffffffeL);

    assertThat(hex(1, NbdRequestLayout.BYTES))
        .isEqualTo(
            "25609513" + "0011" + "0006" + "0102030405060708" + "1112131415161718" + "fffffffe");
    assertThat(NbdRequestLayout.magic(segment, 1)).isEqualTo(NbdRequestLayout.MAGIC);
    assertThat(NbdRequestLayout.flags(segment, 1)).isEqualTo(0x11);
    assertThat(NbdRequestLayout.type(segment, 1)).isEqualTo(6);
    assertThat(NbdRequestLayout.cookie(segment, 1)).isEqualTo(0x0102030405060708L);
    assertThat(NbdRequestLayout.offset(segment, 1)).isEqualTo(0x1112131415161718L);
    assertThat(NbdRequestLayout.lengthBytes(segment, 1)).isEqualTo(0xfffffffeL);
  }

  @Test
  void simpleReplyMatchesTheProtocol() {
    NbdSimpleReplyLayout.write(segment, 3, 28, 0x0102030405060708L);

    assertThat(hex(3, NbdSimpleReplyLayout.BYTES))
        .isEqualTo("67446698" + "0000001c" + "0102030405060708");
    assertThat(NbdSimpleReplyLayout.error(segment, 3)).isEqualTo(28);
    assertThat(NbdSimpleReplyLayout.cookie(segment, 3)).isEqualTo(0x0102030405060708L);
  }

  @Test
  void dataChunkMatchesTheProtocol() {
    NbdReplyChunkLayout.writeDataPrefix(segment, 0, 1, 7, 0x2000, 4096);

    assertThat(hex(0, NbdReplyChunkLayout.DATA_PREFIX_BYTES))
        .isEqualTo(
            "668e33ef" + "0001" + "0001" + "0000000000000007" + "00001008" + "0000000000002000");
    assertThat(NbdReplyChunkLayout.flags(segment, 0)).isEqualTo(1);
    assertThat(NbdReplyChunkLayout.type(segment, 0)).isEqualTo(1);
    assertThat(NbdReplyChunkLayout.cookie(segment, 0)).isEqualTo(7);
    assertThat(NbdReplyChunkLayout.lengthBytes(segment, 0)).isEqualTo(4104);
  }

  @Test
  void holeChunkMatchesTheProtocol() {
    NbdReplyChunkLayout.writeHole(segment, 0, 0, 7, 0x2000, 0xfffff000L);

    assertThat(hex(0, NbdReplyChunkLayout.HOLE_BYTES))
        .isEqualTo(
            "668e33ef"
                + "0000"
                + "0002"
                + "0000000000000007"
                + "0000000c"
                + "0000000000002000"
                + "fffff000");
  }

  @Test
  void errorChunkMatchesTheProtocol() {
    NbdReplyChunkLayout.writeErrorPrefix(segment, 0, 1, 7, 22, 3);

    assertThat(hex(0, NbdReplyChunkLayout.ERROR_PREFIX_BYTES))
        .isEqualTo(
            "668e33ef" + "0001" + "8001" + "0000000000000007" + "00000009" + "00000016" + "0003");
  }

  private String hex(int from, int length) {
    return HexFormat.of().formatHex(bytes, from, from + length);
  }
}
