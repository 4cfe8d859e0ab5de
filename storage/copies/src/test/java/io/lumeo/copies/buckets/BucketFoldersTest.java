package io.lumeo.copies.buckets;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.common.Progress;
import io.lumeo.storage.StorageFailure;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/// Folders in a store that fails, rots, and is used by two at once.
class BucketFoldersTest {
  private final MemoryObjects objects = new MemoryObjects();
  private final BucketFolders folders = new BucketFolders(objects, objects, new Random(1));

  @Test
  void whatTheStoreHasIsNotSentAgainAndStaysWhileAFolderHasIt() throws StorageFailure {
    upload("monday", 1, 2);
    var calls = new CopyOnWriteArrayList<String>();
    objects.always(calls::add);

    upload("tuesday", 2, 3);
    folders.delete(List.of("monday"), Progress.none());

    assertThat(calls).filteredOn(call -> call.startsWith("put pieces/")).hasSize(1);
    assertThat(folders.names()).containsExactly("tuesday");
    assertThat(objects.keys("")).hasSize(3);
    assertThat(folders.read(piece("tuesday", 2))).containsExactly(2);
  }

  @Test
  void aBrokenUploadLeavesNoFolderAndItsPiecesAreFreed() throws StorageFailure {
    objects.once(
        "did put pieces/",
        _ -> {
          throw new StorageFailure.Unreachable("the line is down");
        });

    assertThatThrownBy(() -> upload("monday", 1, 2)).hasMessageContaining("the line is down");

    assertThat(folders.names()).isEmpty();
    assertThat(objects.keys("pieces/")).isNotEmpty();
    folders.delete(List.of(), Progress.none());
    assertThat(objects.keys("")).isEmpty();
  }

  @Test
  void nothingIsDeletedBesideAnUpload() throws StorageFailure {
    try (var _ = folders.begin(Progress.none())) {
      assertThatThrownBy(() -> folders.delete(List.of(), Progress.none()))
          .isInstanceOf(StorageFailure.Busy.class);
    }
  }

  @Test
  void aPieceThatIsGoneIsNotBuiltUponAndOneThatHasRottedIsNotGiven() throws StorageFailure {
    upload("monday", 1, 2);
    objects.delete("pieces/" + piece("monday", 1).sum());
    objects.put("pieces/" + piece("monday", 2).sum(), new byte[] {9});

    try (var upload = folders.begin(Progress.none())) {
      assertThat(upload.add("1", List.of(piece("monday", 1)))).isFalse();
    }
    assertThatThrownBy(() -> folders.read(piece("monday", 2)))
        .isInstanceOf(StorageFailure.Damaged.class);

    upload("tuesday", 1, 2);
    assertThat(folders.read(piece("monday", 2))).containsExactly(2);
    assertThat(objects.keys("damaged/")).isEmpty();
  }

  @Test
  void aDamagedIndexIsNotBelievedAndKeepsAllPieces() throws StorageFailure {
    upload("monday", 1);
    upload("tuesday", 2);
    var index = objects.get("folders/tuesday", 1000).orElseThrow();
    index[20]++;
    objects.put("folders/tuesday", index);

    assertThatThrownBy(() -> folders.delete(List.of("monday"), Progress.none()))
        .hasMessageContaining("folders/tuesday is missing or damaged");
    assertThat(objects.keys("")).hasSize(4);
  }

  /// A file for each value, of that one byte.
  private void upload(String name, int... values) throws StorageFailure {
    try (var upload = folders.begin(Progress.none())) {
      for (int value : values) {
        assertThat(upload.add("" + value, List.of(upload.send(new byte[] {(byte) value}))))
            .isTrue();
      }
      upload.publish(name);
    }
  }

  private FolderIndex.Piece piece(String name, int value) throws StorageFailure {
    return folders.index(name).files().getOrDefault("" + value, List.of()).getFirst();
  }
}
