package io.lumeo.cli.storage;

import io.lumeo.block.StorageException;
import io.lumeo.storage.Address;
import io.lumeo.storage.Change;
import io.lumeo.storage.NameResolver;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Volume;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The options of `volume delete` and `snapshot delete`.

final class DeleteOptions extends DestroyOptions {

  @Option(names = "--now", description = "Skip the trash and free its space at once. Asks first.")
  private boolean now;

  @Option(
      names = "--keep-for",
      paramLabel = "TIME",
      description = "How long it stays in the trash: 12h, 30d (default: 7d).")
  private @Nullable Duration keepFor;

  /// Looks up what one address names.
  @FunctionalInterface
  interface Finder {
    Volume find(NameResolver names, Address address) throws StorageFailure, IOException;
  }

  /// Deletes what the addresses name, as these options want it; nothing unless all are found.
  /// Returns the exit code.
  int delete(StorageSession session, List<Address> addresses, Finder finder)
      throws StorageFailure, IOException {
    if (now && keepFor != null) {
      throw new StorageException.InvalidArgument("say either --now or --keep-for");
    }
    var first = addresses.getFirst();
    for (var address : addresses) {
      if (!address.system().equals(first.system())) {
        throw new StorageException.InvalidArgument(
            "'%s' and '%s' name different systems; delete them one by one"
                .formatted(first, address));
      }
    }
    return session.request(
        this,
        first,
        names -> {
          var volumes = new LinkedHashSet<Volume>();
          for (var address : addresses) {
            var volume = finder.find(names, address);
            StorageCommands.requireShown(names, address, volume, now && !isConfirmed());
            volumes.add(volume);
          }
          return request(names, volumes);
        });
  }

  private Request request(NameResolver names, Collection<Volume> volumes) throws IOException {
    var time = Objects.requireNonNullElse(keepFor, Change.Trash.USUAL_TIME);
    var changes = new ArrayList<Change>();
    var results = new ArrayList<String>();
    var hints = new ArrayList<String>();
    for (var volume : volumes) {
      var what = "%s '%s'".formatted(volume.isSnapshot() ? "snapshot" : "volume", volume.name());
      changes.add(now ? new Change.Delete(volume.uuid()) : new Change.Trash(volume.uuid(), time));
      results.add(what + (now ? " deleted" : " is in the trash"));
      if (!now) {
        var arguments = inTrash(names, volume);
        hints.add("to get it back:        lumeo trash restore " + arguments);
        hints.add("to free its space now: lumeo trash purge " + arguments);
      }
    }
    return Request.of(changes)
        .saying(String.join(", ", results))
        .hinting(hints.toArray(String[]::new));
  }

  /// The arguments that will find it in the trash: its uuid, if a namesake is there already.
  private String inTrash(NameResolver names, Volume volume) throws IOException {
    var address = names.address(volume);
    if (names.isInTrash(address.path())) {
      address = new Address(address.system(), volume.uuid());
    }
    var words = new ArrayList<>(List.of(address.toString()));
    words.addAll(words());
    return PlanText.command(words);
  }
}
