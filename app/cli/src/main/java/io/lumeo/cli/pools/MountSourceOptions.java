package io.lumeo.cli.pools;

import io.lumeo.cli.CliConfigurationOptions;
import io.lumeo.cli.RemoteAddressConverter;
import io.lumeo.service.local.LocalServiceContext;
import io.lumeo.service.mount.MountService;
import io.lumeo.storage.naming.StorageAddress;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// The address that `volume mount` and `volume attach` take.
final class MountSourceOptions {

  @Parameters(
      index = "0",
      paramLabel = "NAME",
      converter = RemoteAddressConverter.class,
      description =
          "The volume or snapshot: [SYSTEM:]VOLUME[@SNAPSHOT]. SYSTEM is a directory, or a configured pool or cluster. Or nbds://HOST[:PORT]/VOLUME.")
  StorageAddress address = new StorageAddress("", "");

  @Option(
      names = "--key-file",
      paramLabel = "FILE",
      description = "Key of an encrypted volume (default: those used on this host before).")
  @Nullable Path keyFile;

  @Option(names = "--config", paramLabel = "FILE", description = CliConfigurationOptions.FILE)
  @Nullable Path configuration;

  @Option(
      names = "--credentials",
      paramLabel = "DIR",
      description = "The certificates for an nbds:// address, from 'lumeo volume grant'.")
  private @Nullable Path credentials;

  @Option(
      names = "--take-over",
      description = "Take an nbds:// volume from a machine that is down; its I/O then fails.")
  private boolean takeOver;

  MountService service(LocalServiceContext context) {
    return new MountService(context, credentials, takeOver);
  }
}
