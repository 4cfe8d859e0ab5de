package io.lumeo.service.monitoring;

import io.lumeo.agent.monitoring.OnDemandMonitoring;
import io.lumeo.block.StorageException;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.settings.Glob;
import io.lumeo.configuration.settings.ReportSettings;
import io.lumeo.configuration.settings.ReportSettings.Content;
import io.lumeo.configuration.settings.ReportSettings.Format;
import io.lumeo.configuration.settings.ScheduleSettings;
import io.lumeo.problem.RemedyAction;
import io.lumeo.reports.HtmlReportRenderer;
import io.lumeo.reports.MarkdownReportRenderer;
import io.lumeo.service.local.HostPollResult;
import io.lumeo.service.local.LocalServiceContext;
import java.io.IOException;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Creates a report from a poll of the hosts and from what an agent has stored.
public record ReportService(LocalServiceContext context) {
  /// Returns the report as Markdown or HTML.
  ///
  /// @param name a configured report, `SYSTEM:` for one system, or null for everything
  /// @param html whether to use HTML whatever the configuration says
  /// @throws IOException if the report is not configured or no samples exist
  public String create(@Nullable String name, Duration period, boolean html) throws IOException {
    if (name != null && (name.endsWith(":") || name.contains("/"))) {
      var covered = context.findConfiguredHost(name);
      return report(covered.configuration(), allOf(new Glob(covered.host())), period, html);
    }
    var read = context.configuration();
    return report(read, name == null ? allOf(Glob.ANY) : configured(read, name), period, html);
  }

  private String report(Configuration read, ReportSettings settings, Duration period, boolean html)
      throws IOException {
    var environment = context.environment();
    var state = environment.openState(read, "samples");
    if (state.isEmpty()) {
      throw new StorageException.NotFound(
          "cannot create a report: no usage samples exist yet",
          RemedyAction.SHOW_HOST.of().withInstruction("see '{command}'"));
    }
    try (var database = state.get()) {
      var hosts = context.open(read, read.hosts());
      var polls =
          HostPollResult.all(hosts, environment.time()).stream()
              .map(HostPollResult::result)
              .toList();
      var data =
          new OnDemandMonitoring(read, database, polls).report(settings, period, context.now());
      if (!context.isAgentRunning(read)) {
        context.warn(
            ("no agent is running, so the alerts in this report may be stale; run '%s' to"
                    + " check now")
                .formatted(context.command(RemedyAction.DIAGNOSE.of())));
      }
      boolean asHtml = html || settings.format() == Format.HTML;
      return asHtml ? HtmlReportRenderer.render(data) : MarkdownReportRenderer.render(data);
    }
  }

  private static ReportSettings allOf(Glob hosts) {
    return new ReportSettings(
        "now",
        new ScheduleSettings("@daily", ZoneOffset.UTC, Duration.ZERO, Optional.empty()),
        Format.MARKDOWN,
        EnumSet.allOf(Content.class),
        List.of(hosts),
        List.of());
  }

  private static ReportSettings configured(Configuration read, String name)
      throws StorageException {
    return read.reports().stream()
        .filter(report -> report.name().equals(name))
        .findFirst()
        .orElseThrow(() ->
            new StorageException.NotFound("the configuration has no report '%s'".formatted(name)));
  }
}
