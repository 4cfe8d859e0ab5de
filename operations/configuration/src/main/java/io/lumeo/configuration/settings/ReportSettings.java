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
      Section.of(ReportSettings.class, "report", "A scheduled report")
          .required(
              "name", Scalars.naming(Reading.Names.REPORT, Scalars.ID), "the report name, used in file names")
          .inline("timetable", TimetableSettings.SECTION)
          .defaulting("format", Scalars.oneOf(Format.class), "html", "the output format")
          .defaulting(
              "content",
              Listing.atLeastOne(Scalars.oneOf(Content.class)),
              List.of(Content.values()),
              "everything",
              "the sections to include")
          .defaulting(
              "hosts",
              Listing.atLeastOne(Scalars.HOSTS),
              List.of(Glob.ANY),
              "['*']",
              "host names or patterns")
          .list(
              "channels",
              CHANNEL,
              "the channels that receive the report; it is also saved in the state directory")
          .computed("content", ReportSettings::contentOf);

  /// The format.
  public enum Format {
    HTML,
    MARKDOWN
  }

  /// The sections of a report.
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
        reading.mistake(yaml.place(), path, "Alertmanager accepts alerts, not reports");
      }
    });
  }
}
