package io.lumeo.audit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AuditLogTest {
  static final long NO_ROTATION = 1L << 40;

  @TempDir Path directory;

  private AuditLogFixture journal() throws IOException {
    return journal(true, NO_ROTATION);
  }

  AuditLogFixture journal(boolean anchored, long rotateAtBytes) throws IOException {
    return new AuditLogFixture(directory, anchored, rotateAtBytes);
  }

  @Test
  void recordIsOneCompleteLine() throws IOException {
    try (var journal = journal()) {
      var added = journal.add("snapshot.create");
      assertThat(journal.lines())
          .containsExactly(
              ("{'seq':1,'id':'%s','time':'2026-03-01T12:00:01Z','actor':'uid:0','source':'local',"
                      + "'verb':'snapshot.create','targets':['uuid-1','uuid-2'],"
                      + "'decision':'plan-hash',"
                      + "'executed':[{'argv':['lvcreate','-s','vg/äöü'],'exit':0,'ms':120}],'ms':250,"
                      + "'before':{'seqno':'4','sizeBytes':'10'},"
                      + "'after':{'seqno':'5','sizeBytes':'20'},'backup':'vg0-17.vg',"
                      + "'result':'done','reason':'because','prevHash':'%s','hash':'%s'}")
                  .replace('\'', '"')
                  .formatted(added.id(), "0".repeat(64), added.hash()));
      assertThat(added.entry()).isEqualTo(AuditLogFixture.entry("snapshot.create"));
      assertThat(journal.add("next").previousHash()).isEqualTo(added.hash());
      assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(journal.file())))
          .isIn("rw-r-----", "rw-------");
      assertThat(Files.readString(directory.resolve("anchor"))).startsWith("1 " + added.hash());
    }
  }

  @Test
  void chainContinuesAfterReopening() throws IOException {
    try (var journal = journal()) {
      journal.add(3);
      journal.reopen();
      journal.add(2);
      assertThat(journal.verify()).isEqualTo(new AuditChainStatus.Intact(5, 0, 0));
      assertThat(journal.log().verify()).isEqualTo(new AuditChainStatus.Intact(5, 0, 0));
    }
  }

  /// Java closes a file under a thread that is interrupted while it writes.
  @Test
  void interruptDoesNotBreakLogging() throws Exception {
    try (var journal = journal()) {
      var main = Thread.currentThread();
      var isDone = new AtomicBoolean();
      var nagging =
          Thread.ofVirtual()
              .start(() -> {
                while (!isDone.get()) {
                  main.interrupt();
                  Thread.onSpinWait();
                }
              });
      journal.add(50);
      main.interrupt();
      journal.add("last");
      assertThat(Thread.interrupted()).as("it still knows that it was interrupted").isTrue();
      isDone.set(true);
      while (nagging.isAlive()) {
        Thread.interrupted();
        Thread.onSpinWait();
      }
      Thread.interrupted();
      assertThat(journal.verify()).isEqualTo(new AuditChainStatus.Intact(51, 0, 0));
    }
  }

  @Test
  void emptyLogIsIntact() throws IOException {
    try (var journal = journal()) {
      assertThat(journal.verify()).isEqualTo(new AuditChainStatus.Intact(0, 0, 0));
      assertThat(journal.log().find(AuditQuery.latest(5))).isEmpty();
    }
    var nowhere = new AuditLogLocation(directory.resolve("no/audit"), Optional.empty(), 1);
    assertThat(AuditLog.verify(nowhere, Optional.empty()))
        .isEqualTo(new AuditChainStatus.Intact(0, 0, 0));
  }

  @Test
  void filtersRecords() throws IOException {
    try (var journal = journal()) {
      journal.add("snapshot.create");
      journal.add("snapshot.remove");
      journal
          .log()
          .append(
              AuditEntry.of("token:ci", "10.0.0.7", "grow.volume", AuditResult.REFUSED, "too full")
                  .withTargets(List.of("uuid-9", "uuid-9"), ""));
      var all = AuditQuery.latest(10);
      assertThat(verbsBothWays(journal, all))
          .containsExactly("grow.volume", "snapshot.remove", "snapshot.create");
      assertThat(verbsBothWays(journal, AuditQuery.latest(1))).containsExactly("grow.volume");
      assertThat(verbsBothWays(journal, query("snapshot.", null, null, null)))
          .containsExactly("snapshot.remove", "snapshot.create");
      assertThat(verbsBothWays(journal, query("snapshot.create", null, null, null)))
          .containsExactly("snapshot.create");
      assertThat(
              verbsBothWays(
                  journal, all.withVerbs(List.of("grow.", "snapshot.create", "snapshot"))))
          .containsExactly("grow.volume", "snapshot.create");
      assertThat(verbsBothWays(journal, all.olderThan(3).withLimit(1)))
          .containsExactly("snapshot.remove");
      assertThat(verbsBothWays(journal, query(null, "token:ci", null, null)))
          .containsExactly("grow.volume");
      assertThat(verbsBothWays(journal, query(null, null, "uuid-9", null)))
          .containsExactly("grow.volume");
      assertThat(verbsBothWays(journal, query(null, null, null, AuditResult.REFUSED)))
          .containsExactly("grow.volume");
      var second =
          new AuditQuery(
              Optional.of(AuditLogFixture.START.plusSeconds(2)),
              Optional.of(AuditLogFixture.START.plusSeconds(3)),
              Optional.empty(),
              Optional.empty(),
              Optional.empty(),
              Optional.empty(),
              9);
      assertThat(AuditSearch.find(journal.place, second, Long.MAX_VALUE))
          .isEqualTo(journal.log().find(second))
          .extracting(AuditRecord::time)
          .allMatch(AuditLogFixture.START.plusSeconds(2)::equals);
    }
  }

  private static AuditQuery query(String verb, String actor, String target, AuditResult result) {
    return new AuditQuery(
        Optional.empty(),
        Optional.empty(),
        Optional.ofNullable(actor),
        Optional.ofNullable(verb),
        Optional.ofNullable(target),
        Optional.ofNullable(result),
        10);
  }

  /// By the state file, and by the files.
  private static List<String> verbsBothWays(AuditLogFixture journal, AuditQuery query)
      throws IOException {
    assertThat(AuditSearch.find(journal.place, query, Long.MAX_VALUE))
        .isEqualTo(journal.log().find(query));
    return verbs(journal, query);
  }

  private static List<String> verbs(AuditLogFixture journal, AuditQuery query) {
    return journal.log().find(query).stream().map(found -> found.entry().verb()).toList();
  }

  @Test
  void noTextBreaksItsLineOrATerminal() throws IOException {
    var hostile =
        "a\n"
            + "b\r\n"
            + "{\"seq\":9}\u001b[31m\u0000\u007f\u0085\u009b\u2028\u2029\u202e\u2066\ufeff\"\\\ud800"
            + "\uD83D\uDE00é";
    var kept = hostile.replace("\ud800", "\uFFFD"); // half a character cannot be written
    try (var journal = journal()) {
      var added =
          journal
              .log()
              .append(
                  AuditEntry.of(hostile, hostile, hostile, AuditResult.FAILED, hostile)
                      .withTargets(List.of(hostile), hostile)
                      .withCommands(
                          List.of(new ExecutedCommand(List.of(hostile), -1, Duration.ZERO)),
                          Duration.ZERO,
                          Optional.of(hostile))
                      .withChanges(
                          new TreeMap<>(Map.of(hostile, hostile)), Collections.emptySortedMap()));
      assertThat(journal.lines()).hasSize(1);
      var line = journal.lines().getFirst();
      assertThat(line.codePoints())
          .noneMatch(c ->
              Character.isISOControl(c)
                  || Character.getType(c) == Character.FORMAT
                  || c == 0x2028
                  || c == 0x2029);
      assertThat(line).contains("😀é");
      assertThat(added.entry().reason()).isEqualTo(kept);
      assertThat(added.entry().executed().getFirst().argv()).containsExactly(kept);
      assertThat(added.entry().before()).containsExactly(Map.entry(kept, kept));
      assertThat(journal.verify()).isEqualTo(new AuditChainStatus.Intact(1, 0, 0));
    }
  }

  @Test
  void secretsAreTakenOutOfEveryText() throws IOException {
    var withSecret = "x hunter2 y";
    try (var journal = journal()) {
      journal
          .log()
          .append(
              AuditEntry.of(withSecret, withSecret, withSecret, AuditResult.DONE, withSecret)
                  .withTargets(List.of(withSecret), withSecret)
                  .withCommands(
                      List.of(new ExecutedCommand(List.of("curl", withSecret), 0, Duration.ZERO)),
                      Duration.ZERO,
                      Optional.of(withSecret))
                  .withChanges(
                      new TreeMap<>(Map.of(withSecret, withSecret)),
                      new TreeMap<>(Map.of(withSecret, withSecret))));
      assertThat(journal.lines().getFirst()).contains("x *** y").doesNotContain("hunter2");
      assertThat(journal.log().find(AuditQuery.latest(1)).toString()).doesNotContain("hunter2");
    }
    assertThat(SecretRedactor.of(() -> List.of("ab", "abc", "")).redact("abc ab"))
        .isEqualTo("*** ***");
    assertThat(SecretRedactor.of(List::of).redact("https://a:b@c")).isEqualTo("https://a:***@c");
    assertThat(SecretRedactor.none().redact("abc")).isEqualTo("abc");
  }

  @Test
  void aRecordThatIsTooLongIsShortened() throws IOException {
    try (var journal = journal()) {
      var long16 = journal.log().append(AuditLogFixture.entry("x".repeat(20_000)));
      assertThat(long16.entry().verb()).endsWith("… (20000 characters)");
      var many =
          journal
              .log()
              .append(
                  AuditLogFixture.entry("many")
                      .withTargets(Collections.nCopies(5000, "\u0001".repeat(200)), ""));
      assertThat(many.entry().targets()).hasSize(200);
      assertThat(many.entry().reason()).contains("shortened: it was", "with 5000 targets");
      assertThat(journal.verify()).isEqualTo(new AuditChainStatus.Intact(2, 0, 0));
    }
  }

  @Test
  void idsRiseAndAreUnique() {
    var ids = new UlidGenerator(new java.util.Random(1));
    var time = Instant.parse("2026-01-01T00:00:00Z");
    var first = ids.next(time);
    var made = new java.util.ArrayList<>(List.of(first));
    for (int i = 0; i < 100; i++) {
      made.add(ids.next(time.minusMillis(i % 3)));
    }
    made.add(ids.next(time.plusMillis(1)));
    assertThat(made)
        .doesNotHaveDuplicates()
        .isSorted()
        .allMatch(id -> id.matches("[0-7][0-9A-HJKMNP-TV-Z]{25}"));
    // 2026-01-01 as ten digits of base 32, reckoned apart from this code.
    assertThat(first).startsWith("01KDVDNA00");
  }

  @Test
  void rotatesFullFile() throws IOException {
    try (var journal = journal(true, 2000)) {
      journal.add(12);
      var segments = AuditSegment.all(journal.file());
      assertThat(segments).hasSizeGreaterThan(2);
      assertThat(segments.getFirst().file()).hasFileName("audit.000000000001.jsonl");
      journal.reopen();
      journal.add(3);
      assertThat(journal.verify()).isEqualTo(new AuditChainStatus.Intact(15, 0, 0));

      // A crash after the old file has its new name and before there is a new one.
      journal.stop();
      Files.move(
          journal.file(),
          AuditSegment.rotatedPath(
              journal.file(), AuditLineCodec.read(journal.lines().getFirst()).sequence()));
      journal.open();
      journal.add(1);
      assertThat(journal.verify()).isEqualTo(new AuditChainStatus.Intact(16, 0, 0));

      Files.delete(AuditSegment.all(journal.file()).get(1).file());
      assertThat(journal.verify())
          .isInstanceOf(AuditChainStatus.Broken.class)
          .asString()
          .contains("is record", "according to the file name");
    }
  }

  @Test
  void halfALineIsMovedAwayAndNoted() throws IOException {
    try (var journal = journal()) {
      journal.add(2);
      var half = journal.lines().getFirst().substring(0, 100);
      for (var rest : List.of(half, "\0\0\0\0", "\0\0\0\n", half + "\n" + half)) {
        Files.writeString(journal.file(), rest, StandardOpenOption.APPEND);
        if (!rest.contains("\n")) {
          assertThat(journal.verify())
              .isEqualTo(new AuditChainStatus.Intact(journal.lines().size() - 1, 0, rest.length()));
        }
        journal.reopen();
        var note = journal.log().find(AuditQuery.latest(1)).getFirst();
        assertThat(note.entry().verb()).isEqualTo("audit.repaired");
        assertThat(note.entry().reason()).contains("audit.jsonl.torn-" + note.sequence());
        assertThat(journal.file().resolveSibling("audit.jsonl.torn-" + note.sequence()))
            .hasContent(rest);
        assertThat(journal.verify()).isEqualTo(new AuditChainStatus.Intact(note.sequence(), 0, 0));
      }
      journal.add(1);
      assertThat(journal.verify()).isEqualTo(new AuditChainStatus.Intact(7, 0, 0));
    }
  }

  @Test
  void aLineThatTheStateFileMissedIsAdopted() throws IOException {
    try (var journal = journal()) {
      journal.add(3);
      journal.stop();
      forget(journal, 3);
      journal.open();
      assertThat(verbs(journal, AuditQuery.latest(2))).containsExactly("audit.recovered", "test.2");
      assertThat(journal.verify()).isEqualTo(new AuditChainStatus.Intact(4, 0, 0));
    }
  }

  @Test
  void rebuildsLostIndex() throws IOException {
    try (var journal = new AuditLogFixture(directory, true, 20_000)) {
      journal.add(250);
      journal.stop();
      Files.delete(directory.resolve("state.db"));
      assertThat(AuditLog.verify(journal.place, Optional.empty()))
          .isEqualTo(new AuditChainStatus.Intact(250, 0, 0));
      journal.open();
      assertThat(verbs(journal, AuditQuery.latest(2)))
          .containsExactly("audit.recovered", "test.249");
      assertThat(journal.log().find(AuditQuery.latest(5000))).hasSize(251);
      assertThat(journal.verify()).isEqualTo(new AuditChainStatus.Intact(251, 0, 0));
    }
  }

  @Test
  void findsPrunedRecordsInFiles() throws IOException {
    try (var journal = new AuditLogFixture(directory, false, 20_000)) {
      journal.add(250);
      journal.log().pruneIndex(Instant.EPOCH, 20);
      assertThat(journal.log().find(AuditQuery.latest(1000))).hasSize(20);
      assertThat(journal.log().search(AuditQuery.latest(1000)))
          .extracting(AuditRecord::sequence)
          .containsExactlyElementsOf(
              LongStream.rangeClosed(1, 250).map(i -> 251 - i).boxed().toList());
      assertThat(journal.log().search(AuditQuery.latest(60)))
          .extracting(AuditRecord::sequence)
          .startsWith(250L)
          .endsWith(191L);
      assertThat(journal.log().search(AuditQuery.bySequence(7)).getFirst().entry().verb())
          .isEqualTo("test.6");
      journal.log().pruneIndex(AuditLogFixture.START.plus(1, ChronoUnit.DAYS), 20);
      assertThat(journal.log().find(AuditQuery.latest(1000))).hasSize(1);
      assertThat(journal.add("goes.on").sequence()).isEqualTo(251);
      assertThat(journal.verify()).isEqualTo(new AuditChainStatus.Intact(251, 0, 0));
    }
  }

  /// Another history with right hashes, where only the end is known elsewhere.
  @Test
  void detectsTamperingWithPrunedRecords() throws IOException {
    try (var journal =
            new AuditLogFixture(Files.createDirectory(directory.resolve("ours")), false, 1 << 20);
        var other =
            new AuditLogFixture(
                Files.createDirectory(directory.resolve("other")), false, 1 << 20)) {
      journal.add(9);
      journal.log().pruneIndex(Instant.EPOCH, 2);
      other.add("something.else");
      other.add(8);
      Files.copy(other.file(), journal.file(), StandardCopyOption.REPLACE_EXISTING);
      assertThat(journal.verify())
          .isEqualTo(
              new AuditChainStatus.Broken(
                  journal.file(), 8, "does not match the state database's hash of record 8"));
    }
  }

  @Test
  void truncatedLogStaysBrokenButWritable() throws IOException {
    try (var journal = journal()) {
      journal.add(5);
      journal.stop();
      var lines = journal.lines();
      Files.write(journal.file(), lines.subList(0, 3));
      journal.open();
      assertThat(verbs(journal, AuditQuery.latest(1))).containsExactly("audit.damaged");
      assertThat(journal.add("goes.on").sequence()).isEqualTo(7);
      assertThat(journal.verify())
          .isEqualTo(new AuditChainStatus.Broken(journal.file(), 4, "is record 6, expected 4"));
      journal.reopen();
      assertThat(verbs(journal, AuditQuery.latest(1))).containsExactly("goes.on");
    }
  }

  @Test
  void aRecordThatWasCutInsideItsLastLineIsNotTakenForACrash() throws IOException {
    try (var journal = journal()) {
      journal.add(3);
      journal.stop();
      var text = Files.readString(journal.file());
      Files.writeString(journal.file(), text.substring(0, text.length() - 20));
      journal.open();
      assertThat(verbs(journal, AuditQuery.latest(2)))
          .containsExactly("audit.repaired", "audit.damaged");
      assertThat(journal.verify()).isInstanceOf(AuditChainStatus.Broken.class);
    }
  }

  @Test
  void aRecordThatCannotBeWrittenIsRefused() throws IOException {
    try (var journal = journal()) {
      journal.add(1);
      journal.log().close();
      assertThatThrownBy(() -> journal.add("late"))
          .isInstanceOf(IOException.class)
          .hasMessageStartingWith("cannot record 'late' in " + journal.file());
    }
    try (var journal = journal()) {
      journal.database().write(handle -> handle.execute("DROP TABLE audit_target"));
      assertThatThrownBy(() -> journal.add("unwitnessed"))
          .hasMessageContaining("cannot write to the state database");
    }
  }

  @Test
  void anIntentWithoutAnOutcomeIsFound() throws IOException {
    try (var journal = journal(true, 1000)) {
      var cut = journal.log().begin(AuditLogFixture.entry("begin.volume.delete"));
      change(journal, "volume.delete");
      journal
          .log()
          .append(AuditLogFixture.entry("volume.delete").withTargets(List.of(), "another"));
      journal.reopen();
      assertThat(journal.verify()).isEqualTo(new AuditChainStatus.Intact(4, 0, 0, List.of(cut)));

      journal.log().end(Collections.nCopies(3, AuditLogFixture.entry("volume.delete")));
      assertThat(journal.verify()).isEqualTo(new AuditChainStatus.Intact(7, 0, 0));
    }
  }

  @Test
  void anIntentThatAWitnessRefusedIsNotLeftOpen() throws IOException {
    try (var journal = journal()) {
      Files.createDirectory(directory.resolve("anchor"));
      assertThatThrownBy(() -> change(journal, "volume.create")).isInstanceOf(IOException.class);
      Files.delete(directory.resolve("anchor"));
      assertThat(journal.verify()).isEqualTo(new AuditChainStatus.Intact(2, 0, 0));
    }
  }

  static void change(AuditLogFixture journal, String verb) throws IOException {
    journal.log().begin(AuditLogFixture.entry("begin." + verb));
    journal.log().end(List.of(AuditLogFixture.entry(verb)));
  }

  @Test
  void manyThreadsWriteOneChain() throws Exception {
    try (var journal = journal(false, 3000);
        var threads = Executors.newFixedThreadPool(4)) {
      var added =
          threads.invokeAll(
              Collections.<java.util.concurrent.Callable<AuditRecord>>nCopies(
                  40, () -> journal.log().append(AuditLogFixture.entry("threads"))));
      for (var record : added) {
        assertThat(record.get().entry().verb()).isEqualTo("threads");
      }
      assertThat(journal.verify()).isEqualTo(new AuditChainStatus.Intact(40, 0, 0));
    }
  }

  @Test
  void rejectsInvalidLines() {
    assertThatThrownBy(() -> AuditLineCodec.read("{\"seq\":1"))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> AuditLineCodec.read("{\"seq\":1,\"time\":\"x\"}"))
        .isInstanceOf(IllegalArgumentException.class);
    var entry = AuditEntry.of("a", "b", "c", AuditResult.DRY_RUN, "");
    var line =
        new String(AuditLineCodec.write(1, "id", Instant.EPOCH, entry, ""), StandardCharsets.UTF_8);
    assertThat(AuditLineCodec.read(line).entry()).isEqualTo(entry);
    assertThatThrownBy(() -> AuditLineCodec.read(line.replace("dry-run", "x")))
        .hasMessageContaining("not 'x'");
  }

  private static void forget(AuditLogFixture journal, long sequence) throws IOException {
    try (var database = io.lumeo.state.StateDatabase.open(journal.state)) {
      database.write(handle -> {
        handle.execute("DELETE FROM audit_target WHERE sequence >= ?", sequence);
        return handle.execute("DELETE FROM audit_record WHERE sequence >= ?", sequence);
      });
    }
  }
}
