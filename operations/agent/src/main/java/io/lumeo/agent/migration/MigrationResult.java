package io.lumeo.agent.migration;

import io.lumeo.agent.ManagedHost;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.VolumeNameResolver;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The result of a finished [VolumeMigration], as commands and REST show it.
///
/// @param volume the address of the new volume, for commands
/// @param system the configured name of its host; null if that is not under `hosts`
/// @param uuid of the new volume
/// @param address where a client reaches it; null while nothing serves it
/// @param old the address of the old volume; null if it was deleted meanwhile
/// @param oldSnapshot the address of the snapshot by which moving back carries only the difference
/// @param canDeleteOld false if Lumeo did not make the old volume
/// @param transferredBytes while the writer was stopped
public record MigrationResult(
    String volume,
    @Nullable String system,
    String uuid,
    @Nullable String address,
    @Nullable String old,
    String oldUuid,
    @Nullable String oldSnapshot,
    boolean canDeleteOld,
    long transferredBytes,
    List<String> notes) {

  static MigrationResult of(VolumeMigrator.Endpoints endpoints, MigrationCutover.Result finished) {
    var migration = endpoints.migration();
    var here = names(endpoints.source(), finished.sourceState(), endpoints.source().name());
    var notes = new ArrayList<>(finished.left());
    finished.unselecting().stream()
        .map("policy '%s' selected the old volume but does not select the new one"::formatted)
        .forEach(notes::add);
    var arrived = finished.volume().properties();
    finished.old().stream()
        .map(old -> old.properties().withoutDefaults())
        .map(all -> all.filter(it -> !all.get(it).equals(arrived.get(it))))
        .filter(lost -> !lost.isEmpty())
        .map("the target does not accept %s"::formatted)
        .forEach(notes::add);
    return new MigrationResult(
        address(
            names(endpoints.target(), finished.targetState(), migration.targetSystem()),
            finished.volume()),
        migration.settings().host().isPresent() ? null : endpoints.target().name(),
        finished.volume().uuid(),
        finished.volume().attributes().address(),
        finished.old().map(old -> address(here, old)).orElse(null),
        migration.settings().volume(),
        finished.lastSnapshot().map(last -> address(here, last)).orElse(null),
        finished.old().filter(old -> old.supports(StorageCapability.TRASH)).isPresent(),
        finished.transferredBytes(),
        notes);
  }

  /// A host's directory, if it has one, is understood in any configuration.
  private static VolumeNameResolver names(ManagedHost host, Inventory seen, String name) {
    var system =
        host.settings().location().selectingDirectory().map(StorageAddress::systemOf).orElse(name);
    return new VolumeNameResolver(seen, system);
  }

  private static String address(VolumeNameResolver names, Volume volume) {
    return names.address(volume).toString();
  }
}
