package io.lumeo.service.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.MemoryDevice;
import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.nbd.client.NbdClient;
import io.lumeo.storage.content.SnapshotInspectionReport;
import io.lumeo.storage.content.SnapshotInspectionReport.CheckOutcome;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.net.UnixDomainSocketAddress;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class NbdOverlayInspectorTest {
  private static final int LOG_BYTES = 8192;
  private static final SnapshotInspectionRequest REQUEST =
      new SnapshotInspectionRequest("s", true, List.of(), Map.of(), List.of(), null);

  private final MemoryDevice volume = new MemoryDevice(1 << 20);

  @Test
  void hostWritesGoToTheOverlay() throws Exception {
    assertThat(inspect(LOG_BYTES).passed()).isTrue();

    var after = new byte[LOG_BYTES];
    volume.read(0, MemorySegment.ofArray(after));
    assertThat(after).containsOnly(0);
  }

  @Test
  void aFullOverlayIsNotReportedAsDamage() {
    assertThatThrownBy(() -> inspect(LOG_BYTES / 2))
        .isInstanceOf(StorageException.OutOfSpace.class)
        .hasMessageStartingWith("cannot write the inspection's temporary files");
  }

  @Test
  void anUnreachableVolumeIsNotReportedAsDamage() {
    var inspector =
        new NbdOverlayInspector((_, address, _, _) -> {
          volume.close();
          return new SnapshotInspectionReport(List.of(replayLog(address)), List.of());
        });

    assertThatThrownBy(() -> inspector.inspect("one", volume, REQUEST, ProgressMonitor.none()))
        .isInstanceOf(StorageException.Unavailable.class);
  }

  private SnapshotInspectionReport inspect(long scratchBytes) throws IOException {
    return new NbdOverlayInspector(
            (_, address, _, _) ->
                new SnapshotInspectionReport(List.of(replayLog(address)), List.of()),
            scratchBytes)
        .inspect("one", volume, REQUEST, ProgressMonitor.none());
  }

  private static CheckOutcome replayLog(String address) {
    var socket = UnixDomainSocketAddress.of(address.substring(address.indexOf('=') + 1));
    try (var disk = NbdClient.connect(socket, "clone")) {
      var written = MemorySegment.ofArray(new byte[LOG_BYTES]).fill((byte) 9);
      var read = MemorySegment.ofArray(new byte[LOG_BYTES]);
      disk.write(0, written);
      disk.read(0, read);
      return new CheckOutcome("mount", read.mismatch(written) == -1, "");
    } catch (IOException e) {
      return new CheckOutcome("mount", false, e.toString());
    }
  }
}
