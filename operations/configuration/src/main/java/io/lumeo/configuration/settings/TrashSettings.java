package io.lumeo.configuration.settings;

import io.lumeo.configuration.syntax.Scalars;
import io.lumeo.configuration.syntax.Section;
import java.time.Duration;

/// How long snapshots deleted by a policy can be restored from the trash.
///
/// @param thin for thin snapshots and those of Lumeo's own pools
/// @param classic for classic ones, each of which costs every write to its origin until it is gone,
///   and counts against the limit of its policy
public record TrashSettings(Duration thin, Duration classic) {
  public static final Section<TrashSettings> SECTION =
      Section.of(
              TrashSettings.class,
              "trash",
              "How long what a policy no longer keeps can be taken back; 0s for not at all")
          .defaulting("thin", Scalars.duration("0s", "365d"), "1d", "of a thin snapshot")
          .defaulting(
              "classic",
              Scalars.duration("0s", "365d"),
              "10m",
              "of a classic one, which costs every write to its origin until it is gone");

  /// The defaults.
  public static TrashSettings standard() {
    return SECTION.defaults();
  }
}
