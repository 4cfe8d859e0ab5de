package io.lumeo.storage.plan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A journal in another user's directory. Needs root.
class PlanJournalIT {
  private static final int SERVER = 54321;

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

  /// Changing a file's owner requires root.
  @Test
  void rootListsAllPlansButLoadsOnlyItsOwn() throws Exception {
    Files.setAttribute(directory, "unix:uid", SERVER);
    var journal = journal(directory);
    for (int i = 1; i <= 3; i++) {
      journal.write(entry(i));
    }
    Files.setAttribute(directory.resolve(id(1) + ".json"), "unix:uid", SERVER);
    Files.setAttribute(directory.resolve(id(2) + ".json"), "unix:mode", 0664);

    assertThat(journal.unfinished()).hasSize(3);
    assertThatThrownBy(() -> journal.loadForResume(id(1)))
        .isInstanceOf(StorageException.Denied.class)
        .hasMessageContainingAll("the user who started it", "belongs to user " + SERVER);
    assertThatThrownBy(() -> journal.loadForResume(id(2)))
        .hasMessageContaining("writable by other users");
    assertThat(journal.loadForResume(id(3))).contains(entry(3));
    assertThat(Files.getAttribute(directory.resolve("ended"), "unix:uid")).isEqualTo(SERVER);
  }

  @Test
  void noLinkIsReadOrWrittenThrough(@TempDir Path elsewhere) throws Exception {
    Files.setAttribute(directory, "unix:uid", SERVER);
    var secret = Files.write(elsewhere.resolve("secret"), entry(1).encode());
    Files.createLink(directory.resolve(id(2) + ".json.new"), secret);
    journal(directory).write(entry(2));
    assertThat(secret).hasBinaryContent(entry(1).encode());

    Files.createSymbolicLink(directory.resolve(id(1) + ".json"), secret);
    assertThatThrownBy(() -> journal(directory).loadForResume(id(1)))
        .hasMessageContaining("is a link");
  }
}
