package io.lumeo.cluster.files;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.aio.Payload;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.files.FileSpan;
import io.lumeo.testing.SeededTest;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.security.DigestInputStream;
import java.util.ArrayDeque;
import java.util.Random;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;

class UploadBodyReaderTest {
  private static final ExtentGeometry GEOMETRY = new ExtentGeometry(512, 64);
  private static final int SPAN = FileSpan.maxBytes(GEOMETRY);
  private static final int CHUNK = FileSpan.chunkBytes(GEOMETRY);

  @SeededTest
  void spansAndEtagMatchTheBodyWhateverSizeWasExpected(Random random) throws IOException {
    try (var hashers = Executors.newCachedThreadPool()) {
      for (int round = 0; round < 50; round++) {
        int near = random.nextInt(30) * CHUNK + random.nextInt(-1, 2);
        var bytes = new byte[random.nextBoolean() ? Math.max(0, near) : random.nextInt(3 * SPAN)];
        random.nextBytes(bytes);
        long[] guesses = {0, bytes.length, random.nextInt(3 * SPAN), Long.MAX_VALUE};
        var etag = EtagCalculator.of(new ByteArrayInputStream(bytes));
        var trickle =
            new ByteArrayInputStream(bytes) {
              @Override
              public synchronized int read(byte[] target, int offset, int length) {
                return super.read(target, offset, 1 + random.nextInt(length));
              }
            };
        var body = random.nextBoolean() ? trickle : EtagCalculator.verifying(etag, trickle);
        var reader = new UploadBodyReader(body, guesses[random.nextInt(4)], GEOMETRY, hashers);
        var received = new ByteArrayOutputStream();
        do {
          var span = reader.next();
          assertThat(span.lengthBytes()).isEqualTo(Math.min(SPAN, bytes.length - received.size()));
          received.writeBytes(span.bytes().moveToHeap().toArray(JAVA_BYTE));
          assertThat(reader.hasNext()).isEqualTo(received.size() < bytes.length);
        } while (reader.hasNext());
        assertThat(received.toByteArray()).isEqualTo(bytes);
        assertThat(reader.sizeBytes()).isEqualTo(bytes.length);
        assertThat(reader.etag()).isEqualTo(etag);
      }
    }
  }

  @Test
  void aSpanCanBeSentBeforeItIsHashed() throws IOException {
    var bytes = new byte[SPAN + 1];
    var tasks = new ArrayDeque<Runnable>();
    var reader = new UploadBodyReader(new ByteArrayInputStream(bytes), 0, GEOMETRY, tasks::add);
    var first = reader.next();
    assertThat(first.lengthBytes()).isEqualTo(SPAN);
    first.bytes().release();
    int hashedChunks = 0;
    for (; !tasks.isEmpty(); hashedChunks++) {
      tasks.remove().run();
    }
    assertThat(hashedChunks).isEqualTo(SPAN / CHUNK);
    assertThat(first.bytes().tryRetain()).as("the hasher was its last owner").isFalse();
    assertThat(reader.next().lengthBytes()).isEqualTo(1);
    assertThat(reader.etag()).isEqualTo(EtagCalculator.of(new ByteArrayInputStream(bytes)));
  }

  @Test
  void aSmallBodyNeedsNoOtherThreadAndNoSpareMemory() throws IOException {
    var tasks = new ArrayDeque<Runnable>();
    var reader =
        new UploadBodyReader(new ByteArrayInputStream(new byte[100]), 100, GEOMETRY, tasks::add);
    assertThat((byte[]) reader.next().bytes().segment().heapBase().orElseThrow()).hasSize(100);
    assertThat(reader.etag()).hasSize(32);
    assertThat(tasks).isEmpty();
  }

  @Test
  void aBodyVerifiesTheSharedMd5InsteadOfItsOwn() throws IOException {
    var empty = EtagCalculator.of(new ByteArrayInputStream(new byte[0]));
    var body = EtagCalculator.verifying(empty, new ByteArrayInputStream(new byte[CHUNK + 1]));
    assertThatThrownBy(new UploadBodyReader(body, 0, GEOMETRY, Runnable::run)::next)
        .hasFieldOrPropertyWithValue("code", Code.INVALID);
    assertThat(((DigestInputStream) body).getMessageDigest().digest())
        .asHexString()
        .isEqualToIgnoringCase(empty);
  }

  @Test
  void aFullSpanNeedsAHeaderOnlyIfItContainsTheMagicNumber() {
    var bytes = ByteBuffer.allocate(SPAN);
    var span = Payload.of(MemorySegment.ofBuffer(bytes));
    assertThat(FileSpanData.of(span, GEOMETRY).needsHeader()).isFalse();
    assertThat(FileSpanData.of(span.slice(1, SPAN - 1), GEOMETRY).needsHeader()).isTrue();
    for (int at : new int[] {0, CHUNK - Long.BYTES, CHUNK, SPAN - Long.BYTES}) {
      bytes.putLong(at, FileSpanHeader.MAGIC);
      assertThat(FileSpanData.of(span, GEOMETRY).needsHeader()).isTrue();
      bytes.putLong(at, 0);
    }
  }
}
