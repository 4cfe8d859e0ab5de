package io.lumeo.cli.storage;

import io.lumeo.cli.CliChangeOptions;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.TagOptions;
import io.lumeo.service.volume.CloneSpec;
import io.lumeo.service.volume.VolumeService;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo volume clone`: creates a writable clone.

@Command(name = "clone")
final class CloneCommand implements Callable<Integer> {
  private final CliSession session;

  @Mixin private CliChangeOptions options = new CliChangeOptions();

  @Parameters(
      index = "0",
      paramLabel = "ORIGIN",
      description = "The address of a snapshot or volume.")
  private StorageAddress origin = new StorageAddress("", "");

  @Parameters(
      index = "1",
      paramLabel = "NAME",
      description = "The name of the clone, in the same pool.")
  private String name = "";

  @Option(names = "--inactive", description = "Do not activate the clone.")
  private boolean inactive;

  @Mixin private TagOptions tags = new TagOptions();
  @Mixin private VolumePropertyOptions properties = new VolumePropertyOptions();

  CloneCommand(CliSession session) {
    this.session = session;
  }

  @Override
  public Integer call() throws IOException {
    var wanted = new CloneSpec(origin, name, !inactive, tags.list(), properties.values(List.of()));
    return session.print(options, new VolumeService(session.context(options)).createClone(wanted));
  }
}
