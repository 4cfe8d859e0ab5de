package io.lumeo.cli.lvm;

import io.lumeo.cli.CliChangeOptions;
import io.lumeo.service.VolumeLookup;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo lvm volume`: activation and encryption.
@Command(
    name = "volume",
    description = "Activate, deactivate, lock and unlock volumes and snapshots.",
    synopsisSubcommandLabel = "COMMAND")
final class LvmVolumeCommands {
  private final LvmCliSession session;

  LvmVolumeCommands(LvmCliSession session) {
    this.session = session;
  }

  @Command(
      name = "activate",
      description = "Activate a volume or snapshot, ignoring its activation-skip flag.")
  int activate(
      @Mixin CliChangeOptions options,
      @Parameters(paramLabel = "VOLUME", description = "GROUP/NAME.") StorageAddress name)
      throws IOException {
    return session.onVolume(
        options, name, (volumes, at) -> volumes.activate(VolumeLookup.any(at), true));
  }

  @Command(name = "deactivate", description = "Deactivate an unused volume.")
  int deactivate(
      @Mixin CliChangeOptions options,
      @Parameters(paramLabel = "VOLUME", description = "GROUP/NAME.") StorageAddress name)
      throws IOException {
    return session.onVolume(
        options, name, (volumes, at) -> volumes.activate(VolumeLookup.any(at), false));
  }

  @Command(
      name = "unlock",
      description = {
        "Unlock an encrypted volume as /dev/mapper/GROUP-NAME-crypt.",
        "The key file's path is recorded in a volume tag."
      })
  int unlock(
      @Mixin CliChangeOptions options,
      @Parameters(paramLabel = "VOLUME", description = "GROUP/NAME.") StorageAddress name,
      @Option(
              names = "--key-file",
              paramLabel = "FILE",
              description = "Key file on the host (default: the one last used).")
          @Nullable String keyFile)
      throws IOException {
    return session.onVolume(
        options, name, (volumes, at) -> volumes.unlock(VolumeLookup.any(at), keyFile));
  }

  @Command(name = "lock", description = "Lock an encrypted volume.")
  int lock(
      @Mixin CliChangeOptions options,
      @Parameters(paramLabel = "VOLUME", description = "GROUP/NAME.") StorageAddress name)
      throws IOException {
    return session.onVolume(options, name, (volumes, at) -> volumes.lock(VolumeLookup.any(at)));
  }
}
