package io.lumeo.host;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.testing.InMemoryStorageSystem;
import java.io.Closeable;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

class SnapshotFreezerTest {
  private static final IOException BUSY = new IOException("busy");

  private final InMemoryStorageSystem system =
      new InMemoryStorageSystem("here", InstantSource.system())
          .group("vg", 1L << 34)
          .thinPool("vg", "thin", 1L << 33, 1L << 30);
  private final String volume = system.thinVolume("thin", "db", 1L << 30);

  /// Fails its first freezes.
  private record FlakyController(Queue<IOException> failures) implements AttachmentController {
    @Override
    public Closeable freeze(String id) throws IOException {
      if (!failures.isEmpty()) {
        throw failures.remove();
      }
      return () -> {};
    }

    @Override
    public List<AttachmentStatus> list(Predicate<Attachment> selected) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void grow(String id, long sizeBytes, boolean fileSystem) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void trim(String id) {
      throw new UnsupportedOperationException();
    }
  }

  @Test
  void failedFreezeIsTriedAgain() throws StorageException {
    assertThat(tagsAfter(BUSY))
        .doesNotContain(VolumeTags.CRASH_CONSISTENT, VolumeTags.FREEZE_FAILED);
  }

  @Test
  void freezeThatKeepsFailingIsRecorded() throws StorageException {
    assertThat(tagsAfter(BUSY, BUSY, BUSY))
        .contains(VolumeTags.CRASH_CONSISTENT, VolumeTags.FREEZE_FAILED);
  }

  @Test
  void deviceThatCannotBeFrozenIsNoFailure() throws StorageException {
    assertThat(tagsAfter(new StorageException.Unsupported("a raw device")))
        .contains(VolumeTags.CRASH_CONSISTENT)
        .doesNotContain(VolumeTags.FREEZE_FAILED);
  }

  private Set<String> tagsAfter(IOException... failures) throws StorageException {
    var source = new VolumeSource("rbd:p/i", false);
    var attachment =
        new Attachment(volume, "db", null, null, null, Attachment.Purpose.MOUNT, source);
    var status = new AttachmentStatus(attachment, "/dev/nbd0", null, true, null);
    var controller = new FlakyController(new ArrayDeque<>(List.of(failures)));
    var change = new Change.CreateSnapshot(volume, "now", null, false, true, new TreeSet<>());

    new SnapshotFreezer(system, controller, _ -> List.of(status), Map.of())
        .apply(system.plan(change), ProgressMonitor.none());

    assertThat(system.contents().snapshotsOf(volume)).hasSize(1);
    return system.contents().snapshotsOf(volume).getFirst().tags();
  }
}
