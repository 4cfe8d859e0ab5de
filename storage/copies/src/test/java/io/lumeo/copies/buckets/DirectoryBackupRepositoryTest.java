package io.lumeo.copies.buckets;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.StorageSystemException;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/// Tests directory backups under failures, corruption and concurrent use.
class DirectoryBackupRepositoryTest {
  private final InMemoryObjectStore objects = new InMemoryObjectStore();
  private final DirectoryBackupRepository directories =
      new DirectoryBackupRepository(objects, objects, new Random(1));

  @Test
  void deduplicatesPiecesAndKeepsReferencedOnes() throws StorageSystemException {
    upload("monday", 1, 2);
    var calls = new CopyOnWriteArrayList<String>();
    objects.always(calls::add);

    upload("tuesday", 2, 3);
    directories.delete(List.of("monday"), ProgressMonitor.none());

    assertThat(calls).filteredOn(call -> call.startsWith("put pieces/")).hasSize(1);
    assertThat(directories.names()).containsExactly("tuesday");
    assertThat(objects.keys("")).hasSize(3);
    assertThat(directories.read(piece("tuesday", 2))).containsExactly(2);
  }

  @Test
  void aBrokenUploadLeavesNoDirectoryAndItsPiecesAreFreed() throws StorageSystemException {
    objects.once(
        "did put pieces/",
        _ -> {
          throw new StorageSystemException.Unreachable("the line is down");
        });

    assertThatThrownBy(() -> upload("monday", 1, 2)).hasMessageContaining("the line is down");

    assertThat(directories.names()).isEmpty();
    assertThat(objects.keys("pieces/")).isNotEmpty();
    directories.delete(List.of(), ProgressMonitor.none());
    assertThat(objects.keys("")).isEmpty();
  }

  @Test
  void anUploadBlocksDeletion() throws StorageSystemException {
    try (var _ = directories.beginUpload(ProgressMonitor.none())) {
      assertThatThrownBy(() -> directories.delete(List.of(), ProgressMonitor.none()))
          .isInstanceOf(StorageSystemException.Busy.class);
    }
  }

  @Test
  void missingPiecesAreNotReusedAndCorruptOnesAreNotReturned() throws StorageSystemException {
    upload("monday", 1, 2);
    objects.delete("pieces/" + piece("monday", 1).checksum());
    objects.put("pieces/" + piece("monday", 2).checksum(), new byte[] {9});

    try (var upload = directories.beginUpload(ProgressMonitor.none())) {
      assertThat(upload.add("1", List.of(piece("monday", 1)))).isFalse();
    }
    assertThatThrownBy(() -> directories.read(piece("monday", 2)))
        .isInstanceOf(StorageSystemException.Damaged.class);

    upload("tuesday", 1, 2);
    assertThat(directories.read(piece("monday", 2))).containsExactly(2);
    assertThat(objects.keys("damaged/")).isEmpty();
  }

  @Test
  void aDamagedIndexIsRejectedAndKeepsAllPieces() throws StorageSystemException {
    upload("monday", 1);
    upload("tuesday", 2);
    var index = objects.get("directories/tuesday", 1000).orElseThrow();
    index[20]++;
    objects.put("directories/tuesday", index);

    assertThatThrownBy(() -> directories.delete(List.of("monday"), ProgressMonitor.none()))
        .hasMessageContaining("directories/tuesday is missing or damaged");
    assertThat(objects.keys("")).hasSize(4);
  }

  /// A file for each value, of that one byte.
  private void upload(String name, int... values) throws StorageSystemException {
    try (var upload = directories.beginUpload(ProgressMonitor.none())) {
      for (int value : values) {
        assertThat(upload.add("" + value, List.of(upload.send(new byte[] {(byte) value}))))
            .isTrue();
      }
      upload.publish(name);
    }
  }

  private DirectoryBackupIndex.FilePiece piece(String name, int value)
      throws StorageSystemException {
    return directories.index(name).files().getOrDefault("" + value, List.of()).getFirst();
  }
}
