package io.lumeo.service.replica;

import io.lumeo.agent.InstallationId;
import io.lumeo.block.StorageException;
import io.lumeo.changes.ChangeAuthor;
import io.lumeo.changes.ChangeRequest;
import io.lumeo.changes.ChangeService;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.configuration.Configuration;
import io.lumeo.host.StorageDirectories;
import io.lumeo.service.change.ManualChangeChecks;
import io.lumeo.service.client.PoolLocationRecord;
import io.lumeo.service.local.LocalServiceContext;
import io.lumeo.service.pool.NewPoolValidator;
import io.lumeo.service.pool.PoolSpec;
import io.lumeo.service.remote.PoolEndpoint;
import io.lumeo.storage.ForwardingStorageSystem;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanOutcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// A pool of this machine for a client that has come over SSH, whether or not a server has it open.
final class LocalPoolEndpoint implements PoolEndpoint {
  private static final int MAX_REASON_LENGTH = 300;

  private final LocalServiceContext context;
  private final Path directory;
  private final Optional<String> sender;

  /// Guarded by this.
  private @Nullable StorageSystem system;

  /// @param sender restricts the client to [ReceiveOnlyStorageSystem]
  LocalPoolEndpoint(LocalServiceContext context, Path directory, Optional<String> sender) {
    this.context = context;
    this.directory = directory;
    this.sender = sender;
  }

  @Override
  public boolean exists() {
    return StorageDirectories.containsPool(directory);
  }

  @Override
  public void create() throws IOException {
    var parent = directory.getParent();
    if (sender.isPresent() || parent == null || !Files.isDirectory(parent)) {
      throw missing();
    }
    var _ = NewPoolValidator.createIn(directory, PoolSpec.DEFAULT);
  }

  @Override
  public synchronized StorageSystem system() throws IOException {
    if (sender.isPresent() && exists()) {
      var _ = configuration();
    }
    if (system == null) {
      if (!exists()) {
        PoolLocationRecord.requireMounted(directory);
        throw missing();
      }
      var own = context.open(directory.toString()).host().system();
      // A sender's copies belong to this installation; any other client is an installation itself.
      system =
          sender
              .<StorageSystem>map(name -> new ReceiveOnlyStorageSystem(own, name, context.time()))
              .orElseGet(() -> InstallationId.unscoped(own));
    }
    return system;
  }

  @Override
  public Plan plan(Change change) throws IOException {
    return changes().dryRun(true).change(new ChangeRequest(system(), author(""), change)).plan();
  }

  @Override
  public PlanOutcome apply(Plan plan, String reason) throws IOException {
    var planned =
        new ForwardingStorageSystem(system()) {
          @Override
          public Plan planFromCachedState(Change change) {
            return plan;
          }
        };
    var request =
        new ChangeRequest(planned, author(reason), _ -> plan.change())
            .within(InventoryScope.existing(plan.change()))
            .confirmedBy(_ -> true);
    return changes().change(request).outcome().orElseThrow();
  }

  private ChangeService changes() throws IOException {
    var configuration = configuration();
    return context
        .changes(configuration)
        .guardedBy(ManualChangeChecks.of(context, system().name(), configuration));
  }

  /// Reads it anew, because a connection can outlast a sender's permission.
  private Optional<Configuration> configuration() throws IOException {
    var configuration = context.findConfiguration(directory.toString());
    if (sender.isPresent() && configuration.flatMap(all -> all.sender(sender.get())).isEmpty()) {
      throw new StorageException.Denied(
          "the receiver does not list '%s' as a sender; allow it there first"
              .formatted(sender.get()));
    }
    return configuration;
  }

  private ChangeAuthor author(String reason) throws IOException {
    var given =
        HumanFormat.escape(reason.substring(0, Math.min(reason.length(), MAX_REASON_LENGTH)));
    var local = context.author();
    return new ChangeAuthor(
        local.actor(),
        local.source(),
        "%s over SSH: %s".formatted(sender.map("sender %s"::formatted).orElse("a client"), given));
  }

  private StorageException missing() {
    return new StorageException.NotFound(
        "the other machine has no pool in %s; mount its disk, or create the pool there"
            .formatted(directory));
  }
}
