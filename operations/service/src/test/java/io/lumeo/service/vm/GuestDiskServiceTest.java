package io.lumeo.service.vm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.MemoryDevice;
import io.lumeo.nbd.NbdExport;
import io.lumeo.nbd.NbdExportInfo;
import io.lumeo.nbd.NbdExportProvider;
import io.lumeo.nbd.client.NbdClient;
import io.lumeo.nbd.server.NbdServer;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class GuestDiskServiceTest {
  @TempDir Path directory;

  @Test
  void guestIsDisconnectedEvenIfTheServerLearnsTheSizeLate() throws Exception {
    var socket = UnixDomainSocketAddress.of(directory.resolve("nbd.sock"));
    try (var _ = NbdServer.builder(new LateGrowingExport()).listen(socket).start();
        var guest = NbdClient.connect(socket, "reconnect/disk")) {
      guest.flush(); // the server has finished the handshake
      try (var refresh = GuestDiskService.refresh(socket, "disk", 8192)) {
        assertThat(refresh.sizeBytes()).isEqualTo(8192);
        assertThatThrownBy(guest::flush).isInstanceOf(IOException.class);
      }
    }
  }

  /// Grows when it is opened for the fourth time.
  private static final class LateGrowingExport implements NbdExportProvider, NbdExport {
    private final MemoryDevice device = new MemoryDevice(4096);
    private final AtomicInteger opens = new AtomicInteger();

    @Override
    public List<NbdExportInfo> list() {
      return List.of();
    }

    @Override
    public NbdExport open(String name) throws IOException {
      if (opens.incrementAndGet() == 4) {
        device.extend(8192);
      }
      return this;
    }

    @Override
    public String name() {
      return "disk";
    }

    @Override
    public BlockDevice device() {
      return device;
    }

    @Override
    public void close() {}
  }
}
