package io.lumeo.cluster.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.lumeo.block.aio.Payload;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.common.json.JsonTypes;
import io.lumeo.testing.RecordSamples;
import io.lumeo.testing.SeededTest;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class RpcMessageCodecTest {
  @Test
  void everyRequestAndItsReplySurviveTheWire() throws IOException {
    var seen = new HashSet<Class<?>>();
    for (ClusterRequest<?> request : RecordSamples.of(ClusterRequest.class)) {
      seen.add(request.getClass());
      assertSame(
          RpcMessageCodec.request(overTheWire(RpcMessageCodec.request(1, request))), request);
      for (var reply : RecordSamples.of(RpcMessageCodec.REPLIES.get(request.getClass()))) {
        assertSame(
            RpcMessageCodec.reply(
                overTheWire(RpcMessageCodec.reply(1, (Record) reply, WireSchema.CURRENT)), request),
            reply);
      }
    }
    assertThat(seen).containsExactlyInAnyOrderElementsOf(JsonTypes.subtypes(ClusterRequest.class));
  }

  @Test
  void theNumbersOfTheDataPathKeepTheirPlaces() throws IOException {
    for (ClusterRequest<?> request :
        List.<ClusterRequest<?>>of(
            new DatanodeRequest.Write(1, 2, 3, 4, MemorySegment.ofArray(new byte[] {5}), true),
            new DatanodeRequest.Flush(1, 2, 3),
            new DatanodeRequest.Read(1, 2, DatanodeRequest.CLOSED, 4, 5, 6L),
            new DatanodeRequest.Read(1, 2, DatanodeRequest.CLOSED, 4, 5))) {
      assertSame(
          RpcMessageCodec.request(overTheWire(RpcMessageCodec.request(1, request))), request);
    }
  }

  @Test
  void aLargeWriteArrivesAlignedForDirectIo() throws IOException {
    var data = MemorySegment.ofArray(new byte[300_000]);
    var write = new DatanodeRequest.Write(1, 2, 3, 5 * 4096 + 77, data, false);

    var received = overTheWire(RpcMessageCodec.request(1, write)).data().segment();

    assertThat(received.isNative()).isTrue();
    assertThat(received.address() % 4096).isEqualTo(77);
  }

  @Test
  void aListingIsBinary() throws IOException {
    var request = new ClusterFileRequest.ListFiles(WireFormat.LISTING_QUERY, false);
    var frame = RpcMessageCodec.reply(1, WireFormat.LISTING, WireSchema.CURRENT);

    assertThat(frame.kind()).isEqualTo(RpcFrame.Kind.LISTING);
    assertThat(RpcMessageCodec.reply(overTheWire(frame), request)).isEqualTo(WireFormat.LISTING);
  }

  @Test
  void aTruncatedListingIsRefused() {
    var request = new ClusterFileRequest.ListFiles(WireFormat.LISTING_QUERY, false);
    var body = FileListingCodec.encode(WireFormat.LISTING);
    for (int length = 0; length < body.length; length++) {
      var frame =
          new RpcFrame(RpcFrame.Kind.LISTING, 1, Arrays.copyOf(body, length), Payload.EMPTY);
      assertThatThrownBy(() -> RpcMessageCodec.reply(frame, request))
          .isInstanceOf(ClusterException.class)
          .hasMessageContaining("cannot decode");
    }
  }

  @Test
  void aFailureKeepsItsCodeAndHint() {
    var frame =
        RpcMessageCodec.failure(
            1, new ClusterException(ClusterException.Code.NOT_LEADER, "not here", "m2:9000"));
    var failure =
        ClusterException.of(
            catchThrowable(
                () -> RpcMessageCodec.reply(frame, new ClusterAdminRequest.ScanSpace())));
    assertThat(failure).hasMessage("not here");
    assertThat(failure.code()).isEqualTo(ClusterException.Code.NOT_LEADER);
    assertThat(failure.leader()).isEqualTo("m2:9000");
  }

  @Test
  void aReplyOfAnotherKindIsRefused() {
    assertThatThrownBy(() ->
            RpcMessageCodec.reply(
                RpcMessageCodec.reply(1, Ack.OK, WireSchema.CURRENT),
                new ClusterAdminRequest.GetStatus(false)))
        .hasMessageContaining("does not match the request");
  }

  @SeededTest
  void damagedBytesAreReadOrRefusedButNeverABug(Random random) throws IOException {
    for (ClusterRequest<?> request : RecordSamples.of(ClusterRequest.class)) {
      var bytes = bytes(RpcMessageCodec.request(1, request));
      bytes[random.nextInt(random.nextBoolean() ? RpcFrame.HEADER_BYTES : bytes.length)] ^=
          (byte) (1 << random.nextInt(8));
      var thrown = catchThrowable(() -> RpcMessageCodec.request(frame(bytes)));
      assertThat(thrown == null || thrown instanceof IOException).as("%s", thrown).isTrue();
    }
  }

  private static void assertSame(Object actual, Object expected) {
    assertThat(actual).hasSameClassAs(expected);
    assertThat(comparable(actual)).isEqualTo(comparable(expected));
  }

  private static Map<String, Object> comparable(Object message) {
    if (message instanceof DatanodeRequest.Write write) {
      var numbers = List.of(write.pid(), write.generation(), write.sequence(), write.offset());
      return Map.of(
          "numbers",
          numbers,
          "flush",
          write.flush(),
          "data",
          write.data().segment().asByteBuffer());
    }
    if (message instanceof DatanodeRequest.DataReply(var bytes)) {
      return Map.of("bytes", bytes.segment().asByteBuffer());
    }
    var fields = JsonRecordMapper.fields((Record) message);
    fields.replaceAll((_, value) ->
        value instanceof MemorySegment data
            ? ByteBuffer.wrap(data.toArray(ValueLayout.JAVA_BYTE))
            : value);
    return fields;
  }

  private static RpcFrame overTheWire(RpcFrame frame) throws IOException {
    return frame(bytes(frame));
  }

  private static byte[] bytes(RpcFrame frame) throws IOException {
    var bytes = new ByteArrayOutputStream();
    frame.write(Channels.newChannel(bytes));
    return bytes.toByteArray();
  }

  private static RpcFrame frame(byte[] bytes) throws IOException {
    return RpcFrame.read(Channels.newChannel(new ByteArrayInputStream(bytes)), 1 << 20);
  }
}
