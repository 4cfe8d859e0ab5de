package io.lumeo.cluster.consensus;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RaftDirectoryManifestTest {
  @TempDir Path directory;
  private Path current;
  private RaftDirectoryManifest manifest;

  @BeforeEach
  void fill() throws IOException {
    current = Files.createDirectories(directory.resolve("raft/group/current"));
    Files.writeString(current.resolve("raft-meta"), "term=2\nvotedFor=a\n");
    Files.writeString(current.resolve("log_0-6"), "old");
    Files.writeString(current.resolve("log_inprogress_7"), "new");
    Files.write(
        current.resolve("raft-meta.conf"),
        LogEntryProto.newBuilder().setTerm(2).setIndex(7).build().toByteArray());
    manifest = new RaftDirectoryManifest(directory.resolve("raft"));
  }

  @Test
  void detectsAnyBitFlipAfterCleanShutdown() throws IOException {
    manifest.recordShutdown();
    for (var name : List.of("raft-meta", "raft-meta.conf", "log_0-6", "log_inprogress_7")) {
      var file = current.resolve(name);
      var whole = Files.readAllBytes(file);
      for (int bit = 0; bit < whole.length * Byte.SIZE; bit++) {
        var flipped = whole.clone();
        flipped[bit / Byte.SIZE] ^= (byte) (1 << bit % Byte.SIZE);
        Files.write(file, flipped);
        assertThatThrownBy(manifest::verify).isInstanceOf(StorageException.Damaged.class);
      }
      Files.write(file, whole);
      manifest.verify();
    }
  }

  @Test
  void ignoresDeletedLockFile() throws IOException {
    var lock = Files.writeString(current.resolveSibling("in_use.lock"), "7@host");
    manifest.recordShutdown();

    Files.delete(lock);

    manifest.verify();
  }

  @Test
  void detectsMissingVoteOrLogAfterCrash() throws IOException {
    manifest.recordRunning("group");
    Files.writeString(current.resolve("raft-meta"), "term=3\nvotedFor=b\n");
    for (var name : List.of("raft-meta", "raft-meta.conf", "log_inprogress_7")) {
      manifest.verify();
      var away = Files.move(current.resolve(name), directory.resolve("away"));
      assertThatThrownBy(manifest::verify).hasMessageContaining("is missing");
      Files.move(away, current.resolve(name));
    }
  }

  @Test
  void missingDirectoryIsDamagedUntilQuarantined() throws IOException {
    manifest.recordRunning("group");
    Files.move(directory.resolve("raft"), directory.resolve("away"));
    assertThatThrownBy(manifest::verify).isInstanceOf(StorageException.Damaged.class);

    manifest.quarantine();

    manifest.verify();
  }
}
