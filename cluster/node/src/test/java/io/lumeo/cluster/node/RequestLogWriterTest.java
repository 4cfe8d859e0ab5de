package io.lumeo.cluster.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.RequestLog.Entry;
import io.lumeo.cluster.protocol.RequestLog.Kind;
import io.lumeo.common.json.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RequestLogWriterTest {
  @TempDir Path directory;

  private Instant now = Instant.parse("2026-03-01T14:05:06Z");
  private RequestLogWriter log;
  private Path access;

  @BeforeEach
  void open() {
    log = new RequestLogWriter(directory, "g", () -> now, Runnable::run);
    access = directory.resolve("g.access.jsonl");
  }

  @Test
  void eachKindHasItsFileAndNoNameForgesALine() throws IOException {
    var name = "a\n\"b\u2028\u009b\u202e\udb40\udc01键";
    log.add(entry(Kind.AUDIT, "key boss", "bucket"));
    log.add(entry(Kind.ACCESS, "key boss", name));

    assertThat(directory.resolve("g.audit.jsonl"))
        .hasContent(
            """
            {"time":"2026-03-01T14:05:06Z","who":"key boss","via":"s3","action":"PUT","target":"bucket","result":"200","details":{"ms":1}}
            """);
    assertThat(Files.readString(access)).matches("[ -~键]*\n");
    assertThat(Json.at(Json.read(Files.readAllBytes(access)), "target")).isEqualTo(name);
  }

  @Test
  void anonymousEntriesAreRateLimitedAndCounted() throws IOException {
    for (int i = 0; i < RequestLogWriter.MAX_ANONYMOUS_PER_MINUTE + 7; i++) {
      log.add(entry(Kind.ACCESS, null, "flood"));
    }
    log.add(entry(Kind.ACCESS, "key boss", "known"));
    now = now.plusSeconds(60);
    log.add(entry(Kind.ACCESS, null, "later"));

    var lines = Files.readAllLines(access);
    assertThat(lines).hasSize(RequestLogWriter.MAX_ANONYMOUS_PER_MINUTE + 2);
    assertThat(lines.get(lines.size() - 2)).contains("known", "\"omitted\":7");
    assertThat(lines.getLast()).contains("later").doesNotContain("omitted");
  }

  @Test
  void writeFailureIsReportedInTheNextLine() throws IOException {
    Files.createDirectory(access);
    log.add(entry(Kind.ACCESS, "key boss", "lost"));
    Files.delete(access);
    log.add(entry(Kind.ACCESS, "key boss", "kept"));

    assertThat(access).content().contains("kept", "\"omitted\":1");
  }

  @Test
  void anonymousEntriesAreTruncatedAndNotAudited() throws IOException {
    var text = "\u0001\"\\键".repeat(1000);
    log.add(new Entry(Kind.AUDIT, null, "s3", text, text, "403", Map.of("version", text)));

    assertThat(Files.size(access)).isLessThan(400);
    assertThat(directory.resolve("g.audit.jsonl")).doesNotExist();
  }

  @Test
  void hungDiskBlocksNoCallerAndReadsDisplaceNoAuditEntry() throws IOException {
    var waiting = new ArrayList<Runnable>();
    log = new RequestLogWriter(directory, "g", () -> now, waiting::add);
    for (int i = 0; i < RequestLogWriter.MAX_QUEUED + 3; i++) {
      log.add(entry(Kind.ACCESS, "key boss", "read"));
    }
    log.add(entry(Kind.AUDIT, "key boss", "change"));
    assertThat(directory).isEmptyDirectory();
    assertThat(waiting).hasSize(RequestLogWriter.MAX_QUEUED + 1);

    waiting.getFirst().run();
    waiting.getLast().run();
    log.add(entry(Kind.ACCESS, "key boss", "has a place again"));

    assertThat(access).content().contains("\"omitted\":3");
    assertThat(directory.resolve("g.audit.jsonl")).content().contains("change");
    assertThat(waiting).hasSize(RequestLogWriter.MAX_QUEUED + 2);
  }

  private static Entry entry(Kind kind, @Nullable String who, String target) {
    return new Entry(kind, who, "s3", "PUT", target, "200", Map.of("ms", 1));
  }
}
