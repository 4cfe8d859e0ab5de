package io.lumeo.cli.storage;

import io.lumeo.cli.Tags;
import io.lumeo.storage.Address;
import io.lumeo.storage.Change;
import io.lumeo.storage.OwnTags;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo volume clone`, and `lumeo clone` for short.

@Command(name = "clone")
final class CloneCommand implements Callable<Integer> {
  private final StorageSession session;

  @Mixin private ChangeOptions options = new ChangeOptions();

  @Parameters(
      index = "0",
      paramLabel = "ORIGIN",
      description = "The address of a snapshot or volume.")
  private Address origin = StorageSession.DEFAULT;

  @Parameters(
      index = "1",
      paramLabel = "NAME",
      description = "The name of the clone, in the same pool.")
  private String name = "";

  @Option(names = "--inactive", description = "Leave it without a device until it is activated.")
  private boolean inactive;

  @Mixin private Tags tags = new Tags();
  @Mixin private DriverOptions driverOptions = new DriverOptions();

  CloneCommand(StorageSession session) {
    this.session = session;
  }

  @Override
  public Integer call() throws StorageFailure, IOException {
    return session.request(
        options,
        origin,
        names -> {
          var source = names.volumeOrSnapshot(origin.path());
          if (source.tags().contains(OwnTags.DIVERGED)) {
            session
                .console()
                .warn(
                    "%s is a copy that differs from its source snapshot"
                        .formatted(names.address(source)));
          }
          return Request.of(
                  new Change.CreateClone(
                      source.uuid(),
                      name,
                      !inactive,
                      new TreeSet<>(tags.list()),
                      null,
                      driverOptions.values()))
              .saying("'%s' is a clone of '%s'".formatted(name, source.name()));
        });
  }
}
