package io.lumeo.host;

import io.lumeo.block.BlockDevice;
import io.lumeo.nbd.client.NbdClient;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// A proxy through which this process reads a volume that only QEMU can reach or decrypt. Unlike an
/// attachment it has no kernel device, so udev and LVM never see the content.
///
/// @param directory private, and used for nothing else
public record TemporaryProxy(Path directory) {
  /// Starts the proxy, and returns the volume as a read-only device. The caller closes that, and
  /// calls [#stop], also after a failure.
  ///
  /// @param name of the volume, for messages
  /// @param decryption null for the volume's bytes as they are
  public BlockDevice start(String address, String name, @Nullable Decryption decryption)
      throws IOException {
    var attachment =
        Attachment.of(
            directory.toString(),
            name,
            null,
            Optional.of(directory),
            Attachment.Purpose.DEVICE,
            new VolumeSource(address, true));
    proxy().start(decryption == null ? attachment : attachment.decrypted(decryption));
    return NbdClient.connect(UnixDomainSocketAddress.of(proxy().socket()), "");
  }

  /// Ends the proxy if it is running, whichever process has started it.
  public void stop() throws IOException {
    proxy().kill();
  }

  private QemuProxy proxy() {
    return new QemuProxy(directory, DeviceAttacher.SYSTEM.tools());
  }
}
