package io.lumeo.agent.monitoring;

import io.lumeo.agent.PeriodicJob;
import io.lumeo.agent.monitoring.ReportStore.PendingDelivery;
import io.lumeo.alerts.AlertNotification;
import io.lumeo.alerts.AlertNotificationBatch;
import io.lumeo.alerts.AlertText;
import io.lumeo.alerts.channel.AlertmanagerChannel;
import io.lumeo.alerts.channel.Email;
import io.lumeo.alerts.channel.NotificationChannel;
import io.lumeo.alerts.channel.NotificationChannelContext;
import io.lumeo.alerts.channel.NotificationDeliveryAttempt;
import io.lumeo.alerts.channel.NotificationDeliveryException;
import io.lumeo.alerts.channel.SmtpChannel;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.settings.Glob;
import io.lumeo.configuration.settings.ReportSettings;
import io.lumeo.configuration.settings.ScheduleSettings;
import io.lumeo.policies.PolicyRunKey;
import io.lumeo.policies.ScheduledRunPlanner;
import io.lumeo.reports.HtmlReportRenderer;
import io.lumeo.reports.MarkdownReportRenderer;
import io.lumeo.reports.ReportData;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Generates, stores and sends scheduled reports, retrying until each channel accepts or is
/// removed. Reports missed during downtime are caught up as their timetable says.
///
/// Thread-safe, but only one thread may run the job at a time.
final class ReportScheduler implements PeriodicJob {
  private static final int KEPT = 100;
  private static final Duration FIRST_PERIOD = Duration.ofDays(7);
  private static final Duration MAX_WAIT = Duration.ofHours(1);

  private static final ReportSettings EVERYTHING =
      new ReportSettings(
          "now",
          new ScheduleSettings("@daily", ZoneOffset.UTC, Duration.ZERO, Optional.empty()),
          ReportSettings.Format.HTML,
          EnumSet.allOf(ReportSettings.Content.class),
          List.of(Glob.ANY),
          List.of());

  private final ReportBuilder.Sources sources;
  private final ReportStore store;
  private final NotificationChannelContext channels;
  private final Consumer<NotificationDeliveryAttempt> log;
  private final Supplier<Configuration> configuration;

  /// @param log notified of each attempt to send a report
  ReportScheduler(
      ReportBuilder.Sources sources,
      ReportStore store,
      NotificationChannelContext channels,
      Consumer<NotificationDeliveryAttempt> log,
      Supplier<Configuration> configuration) {
    this.sources = sources;
    this.store = store;
    this.channels = channels;
    this.log = log;
    this.configuration = configuration;
  }

  @Override
  public String name() {
    return "reports";
  }

  @Override
  public Instant perform(Instant now) throws IOException {
    var current = configuration.get();
    var next = now.plus(MAX_WAIT);
    for (var report : current.reports()) {
      next = earlier(next, run(current, report, now));
    }
    for (var post : store.posts()) {
      next = earlier(next, send(current, post, now).orElse(next));
    }
    return next;
  }

  private static Instant earlier(Instant one, Instant other) {
    return other.isBefore(one) ? other : one;
  }

  private Instant run(Configuration current, ReportSettings report, Instant now)
      throws IOException {
    var handled = store.handledUpTo(report.name(), now);
    var plan =
        ScheduledRunPlanner.plan(
            report.timetable().of(report.name()),
            handled,
            scheduled -> store.isGenerated(report.name(), scheduled),
            now);
    var due = plan.run();
    if (due != null) {
      generate(current, report, new PolicyRunKey(report.name(), due), plan.handledUpTo(), now);
    } else if (!plan.handledUpTo().equals(handled)) {
      store.handled(report.name(), plan.handledUpTo());
    }
    return plan.nextDueAt();
  }

  private void generate(
      Configuration current,
      ReportSettings report,
      PolicyRunKey run,
      Instant handledUpTo,
      Instant now)
      throws IOException {
    var from =
        store.previous(report.name(), run.scheduledAt()).orElseGet(() -> now.minus(FIRST_PERIOD));
    var data = generate(current, report, from, now);
    var html = HtmlReportRenderer.render(data);
    var markdown = MarkdownReportRenderer.render(data);
    var text =
        switch (report.format()) {
          case HTML -> html;
          case MARKDOWN -> markdown;
        };
    var file = directory(current).write(run, report.format(), text).toString();
    var posts = new ArrayList<PendingDelivery>();
    for (var channel : report.channels()) {
      posts.add(
          new PendingDelivery(
              0, channel, run.toString(), subject(data), file, markdown, html, 0, now, now));
    }
    store.generated(report.name(), run.scheduledAt(), file, handledUpTo, posts);
    deleteOld(report.name());
  }

  private void deleteOld(String report) throws IOException {
    for (var old : store.prune(report, KEPT)) {
      Files.deleteIfExists(Path.of(old));
    }
  }

  /// Returns the retained reports, newest first.
  List<GeneratedReport> list() {
    return store.generated(FIRST_PERIOD);
  }

  /// Generates and stores a report on request, without sending it.
  ///
  /// @param name of a report of the configuration; empty for a full report
  /// @throws IllegalArgumentException if the configuration has no such report
  GeneratedReport generateNow(Optional<String> name, Duration period, Instant now)
      throws IOException {
    var current = configuration.get();
    var settings =
        name.isEmpty()
            ? EVERYTHING
            : current.reports().stream()
                .filter(report -> report.name().equals(name.get()))
                .findFirst()
                .orElseThrow(() ->
                    new IllegalArgumentException(
                        "the configuration has no report '%s'".formatted(name.get())));
    var text = HtmlReportRenderer.render(generate(current, settings, now.minus(period), now));
    var run = new PolicyRunKey(settings.name(), now.truncatedTo(ChronoUnit.MILLIS));
    var file = directory(current).write(run, ReportSettings.Format.HTML, text);
    store.generated(
        settings.name(),
        run.scheduledAt(),
        file.toString(),
        store.handledUpTo(settings.name(), now),
        List.of());
    deleteOld(settings.name());
    return new GeneratedReport(settings.name(), now.minus(period), run.scheduledAt(), file);
  }

  private static ReportDirectory directory(Configuration current) {
    return new ReportDirectory(current.state().resolve("reports"));
  }

  /// Generates a report as of now.
  ///
  /// @param from the start of the reporting period
  ReportData generate(Configuration current, ReportSettings report, Instant from, Instant now) {
    return new ReportBuilder(sources, current, report, from, now).report();
  }

  private static String subject(ReportData data) {
    var concerns = data.problems().size();
    return "%s: %s"
        .formatted(
            data.title(),
            switch (concerns) {
              case 0 -> "no action required";
              case 1 -> "1 problem requires action";
              default -> concerns + " problems require action";
            });
  }

  /// Attempts a due delivery.
  ///
  /// @return the time of the next attempt; empty if there is none
  private Optional<Instant> send(Configuration current, PendingDelivery post, Instant now) {
    if (post.due().isAfter(now) && !post.generated().isAfter(now)) {
      return Optional.of(post.due());
    }
    var channel =
        current.channels().stream().filter(any -> any.name().equals(post.channel())).findFirst();
    int retries = channel.map(NotificationChannel::retries).orElse(0);
    var delivery =
        NotificationDeliveryAttempt.attempt(
            post.channel(),
            post.message(),
            post.attempts() + 1,
            retries,
            post.generated(),
            now,
            () -> send(channel.orElse(null), post, now));
    delivery.retryAt().ifPresentOrElse(at -> store.delay(post, at), () -> store.remove(post));
    log.accept(delivery);
    return delivery.retryAt();
  }

  private void send(@Nullable NotificationChannel channel, PendingDelivery post, Instant now)
      throws NotificationDeliveryException {
    switch (channel) {
      case null -> throw NotificationDeliveryException.permanent("the channel no longer exists");
      case AlertmanagerChannel _ ->
          throw NotificationDeliveryException.permanent("Alertmanager accepts alerts, not reports");
      case SmtpChannel smtp ->
          smtp.send(
              new Email(post.message(), post.subject(), post.markdown(), post.html()), channels);
      default -> channel.deliver(message(post, now), channels);
    }
  }

  /// The message for channels other than mail: that a report exists, and where.
  private static AlertNotificationBatch message(PendingDelivery post, Instant now) {
    var text =
        new AlertText(post.subject(), "The report is stored in " + post.file() + ".", List.of());
    var notice =
        AlertNotification.info("Report", Map.of("report", post.message()), text, post.generated());
    return new AlertNotificationBatch(post.message(), now, List.of(notice));
  }
}
