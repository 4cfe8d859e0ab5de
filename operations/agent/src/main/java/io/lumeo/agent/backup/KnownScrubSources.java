package io.lumeo.agent.backup;

import io.lumeo.agent.ManagedHost;
import io.lumeo.block.StorageException;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.configuration.settings.RepositorySettings;
import io.lumeo.copies.backup.ScrubSources;
import io.lumeo.copies.restic.ResticRepository;
import io.lumeo.storage.StorageSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.function.Consumer;

/// The repositories and systems that an installation knows, opened when a scrub asks for them. Not
/// thread-safe.
final class KnownScrubSources implements ScrubSources, AutoCloseable {
  private final ScrubRun run;
  private final ScrubRun.Sources known;
  private final List<RepositorySession> sessions = new ArrayList<>();
  private final List<RepositorySession> usable = new ArrayList<>();

  KnownScrubSources(ScrubRun run, ScrubRun.Sources known) {
    this.run = run;
    this.known = known;
  }

  @Override
  public List<ResticRepository> repositories(Consumer<String> unavailable) throws StorageException {
    var open = new ArrayList<ResticRepository>();
    for (RepositorySettings settings : known.repositories()) {
      try {
        sessions.add(
            new RepositorySession(settings, false, run.secrets(), run.catalog(), run.clock()));
        open.add(sessions.getLast().repository());
        usable.add(sessions.getLast());
      } catch (StorageException.Cancelled stopped) {
        throw stopped;
      } catch (StorageException failure) {
        unavailable.accept(
            "cannot use the repository %s: %s".formatted(settings.name(), failure.getMessage()));
      }
    }
    return open;
  }

  /// Returns the configured systems, and the pools to which snapshots were copied by hand.
  @Override
  public List<StorageSystem> systems(Consumer<String> unavailable) throws StorageException {
    var byLocation = new LinkedHashMap<Object, HostSettings>();
    known.hosts().forEach(host -> byLocation.putIfAbsent(host.location().identity(), host));
    for (Path directory : run.catalog().read().poolDestinations()) {
      var copy = HostSettings.ofDirectory("copy-" + byLocation.size(), directory);
      byLocation.putIfAbsent(copy.location().identity(), copy);
    }
    byLocation.remove(run.host().settings().location().identity());
    var systems = new ArrayList<StorageSystem>();
    for (var settings : byLocation.values()) {
      try {
        ManagedHost host = known.opener().open(settings);
        if (!host.throughHelper()) {
          systems.add(host.system());
        }
      } catch (IOException failure) {
        unavailable.accept(
            "cannot use the copies on %s: %s"
                .formatted(settings.location().displayAddress(), failure.getMessage()));
      }
    }
    return systems;
  }

  @Override
  public boolean asksForComparison() {
    return known.areChosen();
  }

  @Override
  public boolean areWritable() {
    return !run.audit().changes().isDry();
  }

  /// Keeps the backups that have just been marked from counting as their volumes' last good ones.
  void updateLastBackups() throws StorageException {
    for (var session : usable) {
      new LastBackupRecorder(run.host(), run.audit().applier()).update(session, session.list());
    }
  }

  @Override
  public void close() {
    sessions.forEach(RepositorySession::close);
  }
}
