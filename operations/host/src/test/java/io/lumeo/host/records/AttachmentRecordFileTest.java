package io.lumeo.host.records;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.host.records.StackState.Link;
import io.lumeo.testing.SeededTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class AttachmentRecordFileTest {
  private static final String OLD_RECORD = "{\"directory\":\"old\"}";

  private record Fields(String directory) {}

  @TempDir private Path root;

  /// A command, the daemon, a pool move and a forced unmount write at once.
  @SeededTest(seeds = 40)
  void concurrentWritersLoseNoChangeAndReadersSeeWholeRecords(Random random) throws Exception {
    var file = create();
    if (random.nextBoolean()) {
      Files.writeString(file.path(), OLD_RECORD);
    }
    var tasks =
        new ArrayList<Callable<Object>>(
            List.of(
                update(file, it -> it.withLayers(true, true)),
                update(file, it -> it.withReleasing(true)),
                update(file, it -> it.transitionTo(Link.RESUMING)),
                update(file, it -> it.transitionTo(Link.CONNECTED)),
                update(file, it -> it.transitionTo(Link.ABORTED)),
                () -> {
                  file.upgrade();
                  return file;
                },
                () -> {
                  file.replace(new Fields("new"));
                  return file;
                }));
    Collections.shuffle(tasks, random);

    try (var threads = Executors.newCachedThreadPool()) {
      for (var result : threads.invokeAll(tasks)) {
        result.get();
      }
    }

    assertThat(file.stack()).isEqualTo(new StackState(true, true, true, Link.ABORTED));
    assertThat(AttachmentRecordFile.read(file.path(), Fields.class)).hasValue(new Fields("new"));
  }

  @ParameterizedTest
  @CsvSource({
    "namespace, false, false, false, CONNECTED",
    "direct watched, true, false, true, CONNECTED",
    "dm-crypt resuming, false, true, false, RESUMING",
    "resuming aborted, false, false, false, ABORTED"
  })
  void flagFilesAreConvertedOnce(
      String flags, boolean direct, boolean dmCrypt, boolean releasing, Link link)
      throws IOException {
    var file = create();
    Files.writeString(file.path(), OLD_RECORD);
    for (var flag : flags.split(" ", -1)) {
      Files.createFile(file.directory().resolve(flag));
    }
    var expected = new StackState(direct, dmCrypt, releasing, link);
    assertThat(file.stack()).isEqualTo(expected);
    assertThat(file.path()).as("a reader may lack privileges").hasContent(OLD_RECORD);

    file.upgrade();
    for (var flag : flags.split(" ", -1)) {
      Files.delete(file.directory().resolve(flag));
    }
    file.upgrade();

    assertThat(file.stack()).isEqualTo(expected);
    assertThat(file.read(Fields.class)).hasValue(new Fields("old"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"{", "{\"stack\":null}", "{\"stack\":{\"link\":\"unknown\"}}"})
  void unreadableRecordIsKeptAndItsAbortIsRemembered(String content) throws IOException {
    var file = create();
    Files.writeString(file.path(), content);

    file.update(it -> it.transitionTo(Link.ABORTED));
    file.update(it -> it.withReleasing(true));

    assertThat(file.stack()).isEqualTo(new StackState(false, false, true, Link.ABORTED));
    assertThat(file.path()).hasContent(content);
  }

  @Test
  void draftOfAKilledWriterIsIgnored() throws IOException {
    var file = create();
    Files.writeString(file.directory().resolve("record"), "{\"stack\":" + " ".repeat(999));

    assertThat(file.stack()).isEqualTo(StackState.INITIAL);
    file.update(it -> it.withReleasing(true));
    assertThat(file.stack().releasing()).isTrue();
  }

  @Test
  void lateWriterDoesNotBringARecordBack() throws IOException {
    var file = create();
    file.delete();

    file.replace(new Fields("new"));
    assertThatThrownBy(() -> file.update(it -> it.transitionTo(Link.ABORTED)))
        .isInstanceOf(NoSuchFileException.class);
    assertThat(file.path().getParent()).isEmptyDirectory();
  }

  private AttachmentRecordFile create() throws IOException {
    var file = new AttachmentRecordFile(Files.createDirectories(root.resolve("attachments/abc")));
    file.create(new Fields("old"));
    return file;
  }

  private static Callable<Object> update(
      AttachmentRecordFile file, UnaryOperator<StackState> change) {
    return () -> {
      file.update(change);
      return AttachmentRecordFile.read(file.path(), Fields.class).orElseThrow();
    };
  }
}
