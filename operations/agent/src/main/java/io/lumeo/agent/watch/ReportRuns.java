package io.lumeo.agent.watch;

import io.lumeo.agent.PeriodicJob;
import io.lumeo.agent.watch.ReportStore.PendingDelivery;
import io.lumeo.alerts.AlertText;
import io.lumeo.alerts.Message;
import io.lumeo.alerts.Notice;
import io.lumeo.alerts.channel.AlertmanagerChannel;
import io.lumeo.alerts.channel.Channel;
import io.lumeo.alerts.channel.ChannelContext;
import io.lumeo.alerts.channel.Delivery;
import io.lumeo.alerts.channel.DeliveryFailure;
import io.lumeo.alerts.channel.Mail;
import io.lumeo.alerts.channel.SmtpChannel;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.settings.Glob;
import io.lumeo.configuration.settings.ReportSettings;
import io.lumeo.configuration.settings.TimetableSettings;
import io.lumeo.policies.RunKey;
import io.lumeo.policies.RunPlanner;
import io.lumeo.reports.HtmlReport;
import io.lumeo.reports.MarkdownReport;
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
/// Safe for use by several threads, of which one at a time performs.
final class ReportRuns implements PeriodicJob {
  private static final int KEPT = 100;
  private static final Duration FIRST_PERIOD = Duration.ofDays(7);
  private static final Duration LONGEST_WAIT = Duration.ofHours(1);

  private static final ReportSettings EVERYTHING =
      new ReportSettings(
          "now",
          new TimetableSettings("@daily", ZoneOffset.UTC, Duration.ZERO, Optional.empty()),
          ReportSettings.Format.HTML,
          EnumSet.allOf(ReportSettings.Content.class),
          List.of(Glob.ANY),
          List.of());

  private final ReportBuilder.Sources sources;
  private final ReportStore store;
  private final ChannelContext channels;
  private final Consumer<Delivery> log;
  private final Supplier<Configuration> configuration;

  /// @param log notified of each attempt to send a report
  ReportRuns(
      ReportBuilder.Sources sources,
      ReportStore store,
      ChannelContext channels,
      Consumer<Delivery> log,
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
    var next = now.plus(LONGEST_WAIT);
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
        RunPlanner.plan(
            report.timetable().of(report.name()),
            handled,
            scheduled -> store.isMade(report.name(), scheduled),
            now);
    var due = plan.run();
    if (due != null) {
      make(current, report, new RunKey(report.name(), due), plan.handledUpTo(), now);
    } else if (!plan.handledUpTo().equals(handled)) {
      store.handled(report.name(), plan.handledUpTo());
    }
    return plan.lookAgainAt();
  }

  private void make(
      Configuration current, ReportSettings report, RunKey run, Instant handledUpTo, Instant now)
      throws IOException {
    var from =
        store.previous(report.name(), run.scheduledAt()).orElseGet(() -> now.minus(FIRST_PERIOD));
    var data = make(current, report, from, now);
    var html = HtmlReport.of(data);
    var markdown = MarkdownReport.of(data);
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
    store.made(report.name(), run.scheduledAt(), file, handledUpTo, posts);
    forgetOld(report.name());
  }

  private void forgetOld(String report) throws IOException {
    for (var old : store.forgetAllBut(report, KEPT)) {
      Files.deleteIfExists(Path.of(old));
    }
  }

  /// Those that are kept, the latest first.
  List<MadeReport> made() {
    return store.made(FIRST_PERIOD);
  }

  /// Generates and stores a report on request, without sending it.
  ///
  /// @param name of a report of the configuration; all of everything if there is none
  /// @throws IllegalArgumentException if the configuration has no such report
  MadeReport makeNow(Optional<String> name, Duration period, Instant now) throws IOException {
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
    var text = HtmlReport.of(make(current, settings, now.minus(period), now));
    var run = new RunKey(settings.name(), now.truncatedTo(ChronoUnit.MILLIS));
    var file = directory(current).write(run, ReportSettings.Format.HTML, text);
    store.made(
        settings.name(),
        run.scheduledAt(),
        file.toString(),
        store.handledUpTo(settings.name(), now),
        List.of());
    forgetOld(settings.name());
    return new MadeReport(settings.name(), now.minus(period), run.scheduledAt(), file);
  }

  private static ReportDirectory directory(Configuration current) {
    return new ReportDirectory(current.state().resolve("reports"));
  }

  /// A report of this moment.
  ///
  /// @param from the beginning of the time it is about
  ReportData make(Configuration current, ReportSettings report, Instant from, Instant now) {
    return new ReportBuilder(sources, current, report, from, now).report();
  }

  private static String subject(ReportData data) {
    var concerns = data.concerns().size();
    return "%s: %s"
        .formatted(
            data.title(),
            switch (concerns) {
              case 0 -> "no action required";
              case 1 -> "1 problem requires action";
              default -> concerns + " problems require action";
            });
  }

  /// Sends what is due.
  ///
  /// @return when it is due again; nothing when it is done with
  private Optional<Instant> send(Configuration current, PendingDelivery post, Instant now) {
    if (post.due().isAfter(now) && !post.made().isAfter(now)) {
      return Optional.of(post.due());
    }
    var channel =
        current.channels().stream().filter(any -> any.name().equals(post.channel())).findFirst();
    int retries = channel.map(Channel::retries).orElse(0);
    var delivery =
        Delivery.attempt(
            post.channel(),
            post.message(),
            post.attempts() + 1,
            retries,
            post.made(),
            now,
            () -> send(channel.orElse(null), post, now));
    delivery.retryAt().ifPresentOrElse(at -> store.delay(post, at), () -> store.remove(post));
    log.accept(delivery);
    return delivery.retryAt();
  }

  private void send(@Nullable Channel channel, PendingDelivery post, Instant now)
      throws DeliveryFailure {
    switch (channel) {
      case null -> throw DeliveryFailure.lasting("the channel no longer exists");
      case AlertmanagerChannel _ ->
          throw DeliveryFailure.lasting("Alertmanager accepts alerts, not reports");
      case SmtpChannel smtp ->
          smtp.send(
              new Mail(post.message(), post.subject(), post.markdown(), post.html()), channels);
      default -> channel.deliver(message(post, now), channels);
    }
  }

  /// The message for channels other than mail: that a report exists, and where.
  private static Message message(PendingDelivery post, Instant now) {
    var text = new AlertText(post.subject(), "The report is stored in " + post.file() + ".", List.of());
    var notice = Notice.info("Report", Map.of("report", post.message()), text, post.made());
    return new Message(post.message(), now, List.of(notice));
  }
}
