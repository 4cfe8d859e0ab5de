package io.lumeo.cli.lvm;

import io.lumeo.cli.ChangeOptions;
import io.lumeo.service.volume.VolumeLookup;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.naming.Address;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo lvm volume …`
@Command(
    name = "volume",
    description = "Activate, deactivate, lock and unlock volumes and snapshots.",
    synopsisSubcommandLabel = "COMMAND")
final class VolumeVerbs {
  private final LvmSession session;

  VolumeVerbs(LvmSession session) {
    this.session = session;
  }

  @Command(
      name = "activate",
      description = "Gives a volume or snapshot its device, also one that LVM skips by itself.")
  int activate(
      @Mixin ChangeOptions options,
      @Parameters(paramLabel = "VOLUME", description = "GROUP/NAME.") Address name)
      throws StorageFailure, IOException {
    return session.onVolume(
        options, name, (volumes, at) -> volumes.activate(VolumeLookup.any(at), true));
  }

  @Command(name = "deactivate", description = "Takes the device of an unused volume away.")
  int deactivate(
      @Mixin ChangeOptions options,
      @Parameters(paramLabel = "VOLUME", description = "GROUP/NAME.") Address name)
      throws StorageFailure, IOException {
    return session.onVolume(
        options, name, (volumes, at) -> volumes.activate(VolumeLookup.any(at), false));
  }

  @Command(
      name = "unlock",
      description = {
        "Lets what is on an encrypted volume be read and written, as /dev/mapper/GROUP-NAME-crypt.",
        "A tag of the volume says where its key is from then on."
      })
  int unlock(
      @Mixin ChangeOptions options,
      @Parameters(paramLabel = "VOLUME", description = "GROUP/NAME.") Address name,
      @Option(
              names = "--key-file",
              paramLabel = "FILE",
              description = "The file on the host that its key is in; without it, that of before.")
          @Nullable String keyFile)
      throws StorageFailure, IOException {
    return session.onVolume(
        options, name, (volumes, at) -> volumes.unlock(VolumeLookup.any(at), keyFile));
  }

  @Command(name = "lock", description = "Ends that what is on an encrypted volume can be read.")
  int lock(
      @Mixin ChangeOptions options,
      @Parameters(paramLabel = "VOLUME", description = "GROUP/NAME.") Address name)
      throws StorageFailure, IOException {
    return session.onVolume(options, name, (volumes, at) -> volumes.lock(VolumeLookup.any(at)));
  }
}
