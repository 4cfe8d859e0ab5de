package io.lumeo.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// A journal gives back what it was given, and refuses what is damaged.
class PlanJournalTest {
  @TempDir Path folder;

  private record Note(String id, boolean hasEnded) implements PlanJournal.Entry {
    byte[] encode() {
      return (id + " " + hasEnded).getBytes(StandardCharsets.UTF_8);
    }

    static Note decode(byte[] bytes) {
      var text = new String(bytes, StandardCharsets.UTF_8);
      int space = text.indexOf(' ');
      return new Note(text.substring(0, space), Boolean.parseBoolean(text.substring(space + 1)));
    }
  }

  private static PlanJournal<Note> journal(Path folder) {
    return new PlanJournal<>(folder, Note::encode, Note::decode);
  }

  private record Step(List<String> requires, @Nullable String undo) {}

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '^',
      textBlock =
          """
          "version" : 3          | "version" : 2     | it is of version 2
          "version" : 3          | "other" : 3       | it is not a journal of Lumeo's
          "version" : 3          | "version          | the file is not JSON
          "trim"                 | "java.io.File"    | type 'java.io.File' is not known
          "requires" : [ ],      | ^^                | field 'requires' is missing
          "waiting"              | ^^                | differ in number
          "id" : "               | "id" : "../       | is not the name of a plan
          """)
  void aDamagedOrForeignEntryIsRefused(String intact, String damaged, String message)
      throws IOException, StorageFailure {
    var id = PlanId.at(Instant.EPOCH, new Random(1)).text();
    List<String> none = List.of();
    var steps = List.of(new Plan.Step("trim it", none, none));
    var plan = new Plan(id, "host", new Change.Trim("v"), "p", 1, none, steps, none, none);
    var draft = new Draft<>(plan, new TreeSet<>(), List.of(new Step(none, null)));
    var journal = PlanEntry.journal(folder, Step.class);
    journal.write(PlanEntry.begin(draft, Instant.EPOCH));
    assertThat(journal.unfinished()).containsExactly(PlanEntry.begin(draft, Instant.EPOCH));

    var file = folder.resolve(id + ".json");
    Files.writeString(file, Files.readString(file).replace(intact, damaged));

    assertThatThrownBy(journal::unfinished)
        .isInstanceOf(StorageFailure.CommandFailed.class)
        .hasMessageContainingAll(file.toString(), message, "move the file away");
  }

  @Test
  void whatIsUnfinishedIsFoundAgainOldestFirst() throws StorageFailure {
    assertThat(journal(folder.resolve("none")).unfinished()).isEmpty();
    var written = new ArrayList<Note>();
    for (var id : List.of("1", "2", "3")) {
      var note = new Note(id, false);
      journal(folder).write(note);
      written.add(note);
    }
    assertThat(journal(folder).unfinished()).isEqualTo(written);
    assertThat(journal(folder).unfinished("2")).contains(written.get(1));
    assertThat(journal(folder).unfinished("4")).isEmpty();
  }

  @Test
  void whatHasEndedIsKeptForAWhileAndNoLongerUnfinished() throws StorageFailure, IOException {
    for (int i = 0; i < 210; i++) {
      journal(folder).write(new Note("%03d".formatted(i), true));
    }
    assertThat(journal(folder).unfinished()).isEmpty();
    try (var files = Files.list(folder.resolve("ended"))) {
      assertThat(files.map(file -> file.getFileName().toString()))
          .hasSize(200)
          .doesNotContain("009.json")
          .contains("010.json", "209.json");
    }
  }

  @Test
  void aTornFileIsSaidAloudAndAHalfWrittenOneIsNone() throws StorageFailure, IOException {
    journal(folder).write(new Note("1", false));
    Files.writeString(folder.resolve("1.json.new"), "1");
    assertThat(journal(folder).unfinished()).hasSize(1);
    Files.writeString(folder.resolve("1.json"), "1");
    assertThatThrownBy(() -> journal(folder).unfinished())
        .isInstanceOf(StorageFailure.CommandFailed.class)
        .hasMessageContaining("cannot be read");
  }

  @Test
  void aJournalThatCannotBeWrittenStopsThePlan() throws IOException {
    var file = Files.writeString(folder.resolve("file"), "in the way");
    assertThatThrownBy(() -> journal(file).write(new Note("1", false)))
        .isInstanceOf(StorageFailure.CommandFailed.class)
        .hasMessageContaining("nothing is changed");
  }
}
