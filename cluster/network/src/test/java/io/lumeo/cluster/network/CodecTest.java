package io.lumeo.cluster.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.lumeo.cluster.protocol.AdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.Request;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.testing.RecordSamples;
import io.lumeo.testing.SeededTest;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class CodecTest {
  @Test
  void everyRequestAndItsReplySurviveTheWire() throws IOException {
    var seen = new HashSet<Class<?>>();
    for (Request<?> request : RecordSamples.of(Request.class)) {
      seen.add(request.getClass());
      assertSame(Codec.request(overTheWire(Codec.request(1, request))), request);
      for (var reply : RecordSamples.of(Codec.REPLIES.get(request.getClass()))) {
        assertSame(
            Codec.reply(overTheWire(Codec.reply(1, (Record) reply, Dialect.OWN)), request), reply);
      }
    }
    assertThat(seen).containsExactlyInAnyOrderElementsOf(JsonRecordMapper.subtypes(Request.class));
  }

  @Test
  void theNumbersOfTheDataPathKeepTheirPlaces() throws IOException {
    for (Request<?> request :
        List.<Request<?>>of(
            new DatanodeRequest.Write(1, 2, 3, 4, MemorySegment.ofArray(new int[] {5}), true),
            new DatanodeRequest.Flush(1, 2, 3),
            new DatanodeRequest.Read(1, 2, DatanodeRequest.CLOSED, 4, 5))) {
      assertSame(Codec.request(overTheWire(Codec.request(1, request))), request);
    }
  }

  @Test
  void aFailureKeepsItsCodeAndHint() {
    var frame =
        Codec.failure(
            1, new ClusterException(ClusterException.Code.NOT_LEADER, "not here", "m2:9000"));
    var failure =
        ClusterException.of(catchThrowable(() -> Codec.reply(frame, new AdminRequest.Scan())));
    assertThat(failure).hasMessage("not here");
    assertThat(failure.code()).isEqualTo(ClusterException.Code.NOT_LEADER);
    assertThat(failure.leader()).isEqualTo("m2:9000");
  }

  @Test
  void aReplyOfAnotherKindIsRefused() {
    assertThatThrownBy(() ->
            Codec.reply(Codec.reply(1, Done.DONE, Dialect.OWN), new AdminRequest.Status(false)))
        .hasMessageContaining("does not match the request");
  }

  @SeededTest
  void damagedBytesAreReadOrRefusedButNeverABug(Random random) throws IOException {
    for (Request<?> request : RecordSamples.of(Request.class)) {
      var bytes = bytes(Codec.request(1, request));
      bytes[random.nextInt(random.nextBoolean() ? Frame.HEADER_BYTES : bytes.length)] ^=
          (byte) (1 << random.nextInt(8));
      var thrown = catchThrowable(() -> Codec.request(frame(bytes)));
      assertThat(thrown == null || thrown instanceof IOException).as("%s", thrown).isTrue();
    }
  }

  private static void assertSame(Object actual, Object expected) {
    assertThat(actual).hasSameClassAs(expected);
    assertThat(comparable(actual)).isEqualTo(comparable(expected));
  }

  private static Map<String, Object> comparable(Object message) {
    var fields = JsonRecordMapper.fields((Record) message);
    fields.replaceAll((_, value) ->
        value instanceof MemorySegment data
            ? ByteBuffer.wrap(data.toArray(ValueLayout.JAVA_BYTE))
            : value);
    return fields;
  }

  private static Frame overTheWire(Frame frame) throws IOException {
    return frame(bytes(frame));
  }

  private static byte[] bytes(Frame frame) throws IOException {
    var bytes = new ByteArrayOutputStream();
    frame.write(bytes);
    return bytes.toByteArray();
  }

  private static Frame frame(byte[] bytes) throws IOException {
    return Frame.read(new DataInputStream(new ByteArrayInputStream(bytes)), 1 << 20);
  }
}
