package io.lumeo.configuration.settings;

import io.lumeo.configuration.syntax.ConfigListType;
import io.lumeo.configuration.syntax.ConfigParseContext;
import io.lumeo.configuration.syntax.ConfigScalarType;
import io.lumeo.configuration.syntax.ConfigScalarTypes;
import io.lumeo.configuration.syntax.ConfigSection;
import io.lumeo.configuration.syntax.ConfigValues;
import io.lumeo.configuration.syntax.YamlNode;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/// The settings of a scheduled report.
public record ReportSettings(
    String name,
    ScheduleSettings timetable,
    Format format,
    Set<Content> content,
    List<Glob> hosts,
    List<String> channels) {
  private static final ConfigScalarType<String> CHANNEL =
      ConfigScalarTypes.reference(ConfigParseContext.Namespace.CHANNEL)
          .withValidator(ReportSettings::checkChannel);

  public static final ConfigSection<ReportSettings> SECTION =
      ConfigSection.of(ReportSettings.class, "report", "A scheduled report")
          .required(
              "name",
              ConfigScalarTypes.declaration(
                  ConfigParseContext.Namespace.REPORT, ConfigScalarTypes.ID),
              "the report name, used in file names")
          .inline("timetable", ScheduleSettings.SECTION)
          .withDefault("format", ConfigScalarTypes.oneOf(Format.class), "html", "the output format")
          .withDefault(
              "content",
              ConfigListType.atLeastOne(ConfigScalarTypes.oneOf(Content.class)),
              List.of(Content.values()),
              "everything",
              "the sections to include")
          .withDefault(
              "hosts",
              ConfigListType.atLeastOne(ConfigScalarTypes.HOSTS),
              List.of(Glob.ANY),
              "['*']",
              "system names or patterns")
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
    PROBLEMS,
    SIZES,
    HEALTH,
    GROWTH,
    FORECASTS,
    PERFORMANCE,
    ACTIONS
  }

  private static Set<Content> contentOf(ConfigValues values) {
    return Collections.unmodifiableSet(new LinkedHashSet<>(values.list("content", Content.class)));
  }

  private static void checkChannel(
      String name, YamlNode.Scalar yaml, String path, ConfigParseContext context) {
    context.defer(() -> {
      if (context.alertmanagers.contains(name)) {
        context.addError(yaml.position(), path, "Alertmanager accepts alerts, not reports");
      }
    });
  }
}
