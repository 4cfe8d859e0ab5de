package io.lumeo.configuration.settings;

import io.lumeo.configuration.syntax.Listing;
import io.lumeo.configuration.syntax.Reading;
import io.lumeo.configuration.syntax.Scalar;
import io.lumeo.configuration.syntax.Scalars;
import io.lumeo.configuration.syntax.Section;
import io.lumeo.configuration.syntax.Values;
import io.lumeo.configuration.syntax.Yaml;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/// The settings of a scheduled report.
public record ReportSettings(
    String name,
    TimetableSettings timetable,
    Format format,
    Set<Content> content,
    List<Glob> hosts,
    List<String> channels) {
  private static final Scalar<String> CHANNEL =
      Scalars.reference(Reading.Names.CHANNEL).meaning(ReportSettings::checkChannel);

  public static final Section<ReportSettings> SECTION =
      Section.of(ReportSettings.class, "report", "A report that is made by a schedule")
          .required(
              "name", Scalars.naming(Reading.Names.REPORT, Scalars.ID), "what its files are called")
          .inline("timetable", TimetableSettings.SECTION)
          .defaulting("format", Scalars.oneOf(Format.class), "html", "as what")
          .defaulting(
              "content",
              Listing.atLeastOne(Scalars.oneOf(Content.class)),
              List.of(Content.values()),
              "everything",
              "what is in it")
          .defaulting(
              "hosts",
              Listing.atLeastOne(Scalars.HOSTS),
              List.of(Glob.ANY),
              "['*']",
              "which hosts, by name")
          .list(
              "channels",
              CHANNEL,
              "who gets it, by name of channel; it is also kept with the state")
          .computed("content", ReportSettings::contentOf);

  /// The format.
  public enum Format {
    HTML,
    MARKDOWN
  }

  /// What is in it.
  public enum Content {
    ATTENTION,
    SIZES,
    HEALTH,
    GROWTH,
    FORECASTS,
    PERFORMANCE,
    ACTIONS
  }

  private static Set<Content> contentOf(Values values) {
    return Collections.unmodifiableSet(new LinkedHashSet<>(values.list("content", Content.class)));
  }

  private static void checkChannel(String name, Yaml.Scalar yaml, String path, Reading reading) {
    reading.defer(() -> {
      if (reading.alertmanagers.contains(name)) {
        reading.mistake(yaml.place(), path, "an Alertmanager takes alerts, not reports");
      }
    });
  }
}
