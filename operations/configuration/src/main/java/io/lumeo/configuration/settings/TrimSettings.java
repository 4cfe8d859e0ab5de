package io.lumeo.configuration.settings;

import io.lumeo.configuration.syntax.Listing;
import io.lumeo.configuration.syntax.Reading;
import io.lumeo.configuration.syntax.Scalars;
import io.lumeo.configuration.syntax.Section;
import java.time.Duration;
import java.util.List;

/// The settings of a scheduled trim, which returns freed blocks to their pools.
public record TrimSettings(
    String name, List<Selector> volumes, TimetableSettings timetable, Duration deadline) {
  public static final Section<TrimSettings> SECTION =
      Section.of(
              TrimSettings.class,
              "trim",
              "A scheduled trim, which returns blocks freed by file systems to their pools")
          .required("name", Scalars.naming(Reading.Names.TRIM, Scalars.ID), "the rule name, used in messages")
          .required("volumes", Listing.atLeastOne(Selector.SECTION), "volume selectors; a volume must match at least one")
          .inline("timetable", TimetableSettings.SECTION)
          .defaulting(
              "deadline", Scalars.duration("1s", "7d"), "1h", "the timeout for each volume");
}
