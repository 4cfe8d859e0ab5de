package io.lumeo.cli.storage;

import io.lumeo.block.StorageException;
import io.lumeo.storage.Change;
import io.lumeo.storage.NameResolver;
import io.lumeo.storage.Volume;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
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

  /// The deletion of a volume or snapshot, as these options want it.
  Request request(NameResolver names, Volume volume) throws IOException {
    var what = "%s '%s'".formatted(volume.isSnapshot() ? "snapshot" : "volume", volume.name());
    if (now && keepFor != null) {
      throw new StorageException.InvalidArgument("say either --now or --keep-for");
    }
    if (now) {
      return Request.of(new Change.Delete(volume.uuid())).saying(what + " deleted");
    }
    var words = new ArrayList<>(List.of(names.address(volume).toString()));
    words.addAll(words());
    return Request.of(
            new Change.Trash(
                volume.uuid(), Objects.requireNonNullElse(keepFor, Change.Trash.USUAL_TIME)))
        .saying(what + " is in the trash")
        .hinting(
            "to get it back:        lumeo trash restore " + PlanText.command(words),
            "to free its space now: lumeo trash purge " + PlanText.command(words));
  }
}
