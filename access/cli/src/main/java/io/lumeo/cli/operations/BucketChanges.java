package io.lumeo.cli.operations;

import io.lumeo.agent.ChangeService;
import io.lumeo.agent.Intent;
import io.lumeo.buckets.Bucket;
import io.lumeo.buckets.StoredCopy;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.SystemOptions;
import io.lumeo.configuration.Configuration;
import io.lumeo.service.config.ConfigurationFile;
import io.lumeo.service.local.LocalOperations;
import io.lumeo.storage.Change;
import io.lumeo.storage.Progress;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Words;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/// The changes of `lumeo bucket`. A bucket has no audit record of its own, so they go into that of
/// the configuration which the command line means. Each method returns the exit code.
record BucketChanges(OperationsSession session, Bucket bucket, BucketCommands.Changing options) {
  private static final String GARBAGE = "the chunks of no copy";

  int trash(List<String> names) throws StorageFailure, IOException {
    var contents = bucket.contents();
    var chosen = new LinkedHashMap<String, StoredCopy>();
    for (var name : names) {
      if (contents.unreadable().containsKey(name)) {
        throw new StorageFailure.Refused(
            "%s cannot be read, so the trash cannot keep it; delete it with --now".formatted(name));
      }
      var copy = contents.find(name);
      chosen.put(copy.id(), copy);
    }
    var copies = List.copyOf(chosen.values());
    var what = String.join(", ", namesById(copies).values());
    var printer = session.printer(options);
    if (options.dryRun) {
      return printer.would("move %s to the trash of %s".formatted(what, bucket.name()));
    }
    var _ =
        recorded(
            "bucket.trash",
            "move to the trash",
            namesById(copies),
            () -> {
              for (var copy : copies) {
                bucket.trash(copy);
              }
              return copies;
            });
    printer.document(
        copies,
        () -> {
          printer.line(
              "moved %s to the trash; after %d days 'lumeo bucket prune' frees the space"
                  .formatted(what, Change.Trash.USUAL_TIME.toDays()));
          for (var copy : copies) {
            printer.line(
                "to get it back: lumeo bucket restore %s %s"
                    .formatted(Words.quoted(bucket.name()), copy.shortId()));
          }
        });
    return ExitCode.OK.code();
  }

  int restore(String name) throws StorageFailure, IOException {
    var copy = bucket.contents().findInTrash(name);
    var what = copy.manifest().name();
    var printer = session.printer(options);
    if (options.dryRun) {
      return printer.would("take %s out of the trash of %s".formatted(what, bucket.name()));
    }
    var restored =
        recorded(
            "bucket.restore",
            "take out of the trash",
            Map.of(copy.id(), what),
            () -> {
              bucket.restore(copy);
              return copy;
            });
    printer.done(what + " is back", restored);
    return ExitCode.OK.code();
  }

  int delete(List<String> names, boolean yes) throws StorageFailure, IOException {
    var contents = bucket.contents();
    var chosen = new LinkedHashMap<String, String>();
    for (var name : names) {
      if (contents.unreadable().containsKey(name)) {
        chosen.put(name, name);
      } else {
        var copy = contents.findAnywhere(name);
        chosen.put(copy.id(), copy.manifest().name());
      }
    }
    return free("bucket.delete", chosen, yes, progress -> bucket.delete(chosen.keySet(), progress));
  }

  int prune(boolean yes) throws StorageFailure, IOException {
    var expired = namesById(bucket.contents().expired(session.now()));
    return free("bucket.prune", expired, yes, progress -> bucket.prune(expired.keySet(), progress));
  }

  private interface Freeing {
    Bucket.Freed run(Progress progress) throws StorageFailure;
  }

  private int free(String verb, Map<String, String> copies, boolean yes, Freeing freeing)
      throws StorageFailure, IOException {
    var printer = session.printer(options);
    var what = copies.isEmpty() ? GARBAGE : String.join(", ", copies.values());
    if (options.dryRun) {
      var bytes = Words.bytes(bucket.wouldFree(copies.keySet()).bytes());
      return printer.would("delete %s in %s, and free %s".formatted(what, bucket.name(), bytes));
    }
    session
        .console()
        .requireConsent(yes, "this deletes %s in %s for good".formatted(what, bucket.name()));
    Bucket.Freed freed;
    try (var progress = session.transferLine(options.output())) {
      freed = recorded(verb, "delete for good", copies, () -> freeing.run(progress));
    }
    printer.done("deleted %s: %s freed".formatted(what, Words.bytes(freed.bytes())), freed);
    return ExitCode.OK.code();
  }

  private static Map<String, String> namesById(List<StoredCopy> copies) {
    var names = new LinkedHashMap<String, String>();
    copies.forEach(copy -> names.put(copy.id(), copy.manifest().name()));
    return names;
  }

  /// @param copies their names by their ids
  private <T> T recorded(
      String verb, String action, Map<String, String> copies, ChangeService.Unplanned<T> change)
      throws StorageFailure, IOException {
    var environment = session.environment();
    var changes = new ChangeService(environment.time());
    var configuration = configuration();
    if (configuration.isPresent()) {
      changes = changes.recordedIn(LocalOperations.recorder(environment, configuration.get()));
    }
    var author = environment.byHand();
    var what =
        copies.entrySet().stream()
            .map(copy -> "%s, id %s".formatted(copy.getValue(), copy.getKey()))
            .collect(Collectors.joining("; "));
    return changes.perform(
        new Intent(author.actor(), author.source(), verb, bucket.name(), List.of()),
        "%s: %s %s".formatted(author.reason(), action, copies.isEmpty() ? GARBAGE : what),
        change);
  }

  /// That of the pool or cluster which the options or the environment name, else the usual one.
  private Optional<Configuration> configuration() throws StorageFailure, IOException {
    var environment = session.environment();
    var named = options.configuration();
    return ConfigurationFile.chosenPool(named, options.directory(), environment).isPresent()
        ? session.locate(new SystemOptions(options), "").configured().configuration()
        : ConfigurationFile.ifThere(named, environment);
  }
}
