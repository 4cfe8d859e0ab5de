package io.lumeo.cli.operations;

import io.lumeo.agent.ActionResult;
import io.lumeo.agent.runs.VerificationRun;
import io.lumeo.service.local.LocalOperations;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// `lumeo snapshot verify`: proves that a snapshot can be read.
@Command(
    name = "verify",
    footer = {
      "",
      "A thin snapshot is looked into through a throw-away clone, a classic one read-only; both in"
          + " a mount namespace that nobody else sees."
    })
final class SnapshotVerify extends SnapshotCommand {

  @Option(
      names = "--sentinel",
      paramLabel = "PATH",
      description = "A file that must be in it, from its root; may be repeated.")
  private @Nullable List<String> sentinels;

  @Option(
      names = "--manifest",
      paramLabel = "PATH",
      description = "A file in it with SHA-256 sums, as sha256sum writes it.")
  private @Nullable Path manifest;

  SnapshotVerify(OperationsSession session) {
    super(session);
  }

  @Override
  public Integer call() throws StorageFailure, IOException, InterruptedException {
    var found = find();
    if (dryRun) {
      return print(found, found.would("look into it, and change nothing that stays"));
    }
    try (var place = open(found)) {
      return print(found, found.line(verify(place, found)));
    }
  }

  private ActionResult verify(LocalOperations place, Found found)
      throws IOException, InterruptedException {
    try (var stop = InspectionStop.arm(session.stop())) {
      return new VerificationRun(place.on(found.host()), stop)
          .verify(
              session.environment().actor(),
              found.snapshot().uuid(),
              found.name(),
              sentinels == null ? List.of() : sentinels,
              Optional.ofNullable(manifest));
    }
  }
}
