package io.lumeo.storage.plan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.problem.Message;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests that the journal round-trips entries and rejects damaged ones.
class PlanJournalTest {

  @TempDir Path directory;

  private static PlanJournal<Step> journal(Path directory) {
    return new PlanJournal<>(directory, Step.class);
  }

  private static String id(int second) {
    return PlanId.generate(Instant.ofEpochSecond(second), new Random(1)).text();
  }

  private static PlanJournalEntry<Step> entry(int second) {
    List<String> none = List.of();
    var steps = List.of(new Plan.Step("trim it", none, none));
    var plan = new Plan(id(second), "host", new Change.Trim("v"), "p", 1, none, steps, none, none);
    var draft = new ExecutablePlan<>(plan, new TreeSet<>(), List.of(new Step(none, null)));
    return PlanJournalEntry.begin(draft, Instant.EPOCH);
  }

  private record Step(List<String> requires, @Nullable String undo) {}

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '^',
      textBlock =
          """
          "version" : 4          | "version" : 5     | it has version 5
          "version" : 4          | "other" : 4       | it is not a Lumeo journal
          "version" : 4          | "version          | the file is not JSON
          "trim"                 | "java.io.File"    | unknown type 'java.io.File'
          "requires" : [ ],      | ^^                | field 'requires' is missing
          "waiting"              | ^^                | step states differ
          "id" : "               | "id" : "../       | is not a plan id
          """)
  void aDamagedOrForeignEntryIsRefused(String intact, String damaged, String message)
      throws IOException {
    var journal = journal(directory);
    journal.write(entry(0));
    assertThat(journal.unfinished()).containsExactly(entry(0).toUnfinishedPlan());

    var file = directory.resolve(id(0) + ".json");
    Files.writeString(file, Files.readString(file).replace(intact, damaged));

    assertThatThrownBy(journal::unfinished)
        .isInstanceOf(StorageException.CommandFailed.class)
        .hasMessageContainingAll(file.toString(), message, "move the file away");
  }

  @Test
  void messagesStayOutOfTheJournalSoThatItKeepsItsFormat() throws IOException {
    var draft = entry(0).draft();
    var plan = draft.plan().withNote(Message.of("this cannot be undone"));
    journal(directory)
        .write(
            PlanJournalEntry.begin(
                new ExecutablePlan<>(plan, draft.volumes(), draft.steps()), Instant.EPOCH));

    assertThat(directory.resolve(id(0) + ".json")).content().doesNotContain("messages");
    var read = journal(directory).unfinished().getFirst().plan();
    assertThat(read.notes()).containsExactly("this cannot be undone");
    assertThat(read.message("this cannot be undone").template()).isNull();
  }

  @Test
  void listsUnfinishedPlansOldestFirst() throws StorageException {
    assertThat(journal(directory.resolve("none")).unfinished()).isEmpty();
    var written = List.of(entry(1), entry(2), entry(3));
    for (var entry : written) {
      journal(directory).write(entry);
    }
    assertThat(journal(directory).unfinished())
        .isEqualTo(written.stream().map(PlanJournalEntry::toUnfinishedPlan).toList());
    assertThat(journal(directory).loadForResume(id(2))).contains(written.get(1));
    assertThat(journal(directory).loadForResume(id(4))).isEmpty();
  }

  @Test
  void movesFinishedPlansToABoundedHistory() throws IOException {
    for (int i = 0; i < 210; i++) {
      journal(directory).write(entry(i).withEnding("done"));
    }
    assertThat(journal(directory).unfinished()).isEmpty();
    try (var files = Files.list(directory.resolve("ended"))) {
      assertThat(files.map(file -> file.getFileName().toString()))
          .hasSize(200)
          .doesNotContain(id(9) + ".json")
          .contains(id(10) + ".json", id(209) + ".json");
    }
  }

  @Test
  void reportsTornFilesAndIgnoresTemporaryOnes() throws IOException {
    journal(directory).write(entry(1));
    Files.writeString(directory.resolve(id(1) + ".json.new"), "1");
    assertThat(journal(directory).unfinished()).hasSize(1);
    Files.writeString(directory.resolve(id(1) + ".json"), "1");
    assertThatThrownBy(() -> journal(directory).unfinished())
        .isInstanceOf(StorageException.CommandFailed.class)
        .hasMessageContaining("cannot be read");
  }

  @Test
  void aJournalThatCannotBeWrittenStopsThePlan() throws IOException {
    var file = Files.writeString(directory.resolve("file"), "in the way");
    assertThatThrownBy(() -> journal(file).write(entry(1)))
        .isInstanceOf(StorageException.CommandFailed.class)
        .hasMessageContaining("nothing is changed");
  }
}
