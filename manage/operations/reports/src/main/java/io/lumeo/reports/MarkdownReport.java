package io.lumeo.reports;

import io.lumeo.storage.Words;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/// A report as Markdown, for tickets and chats: the same as [HtmlReport], without its pictures.
public final class MarkdownReport {
  private final ReportData data;
  private final Phrases phrases;
  private final Markdown page = new Markdown();

  private MarkdownReport(ReportData data) {
    this.data = data;
    this.phrases = new Phrases(data.zone());
  }

  /// The whole text.
  public static String of(ReportData data) {
    var report = new MarkdownReport(data);
    report.write();
    return report.page.toString();
  }

  private void write() {
    page.heading(1, data.title());
    page.sentence(phrases.period(data));
    page.heading(2, "What needs a person");
    if (data.concerns().isEmpty()) {
      page.sentence("Nothing needs a person.");
    }
    data.concernsWorstFirst().forEach(this::concern);
    forecasts();
    plans();
    page.heading(2, "Hosts");
    data.hostsWorstFirst().forEach(this::host);
    measured();
    page.heading(2, "What was done");
    actions();
  }

  private void concern(ReportedProblem concern) {
    page.heading(
        3, "%s: %s".formatted(concern.severity().word().toUpperCase(Locale.ROOT), concern.title()));
    page.sentence("%s Since %s.".formatted(concern.meaning(), phrases.time(concern.since())));
    page.commands(concern.next());
  }

  private void forecasts() {
    var foreseen = data.firstToBeFull();
    if (foreseen.isEmpty()) {
      return;
    }
    page.heading(2, "First to be full");
    page.table(
        List.of("Host", "Pool", "Full", "Growth", "Confidence"),
        foreseen.stream()
            .map(one ->
                List.of(
                    one.host().name(),
                    one.pool().name(),
                    phrases.full(one.full()),
                    Phrases.perDay(one.growth().bytesPerDay()),
                    one.growth().confidence()))
            .toList());
  }

  private void plans() {
    if (!data.plans().isEmpty()) {
      page.heading(2, "What to buy");
      page.sentence(Phrases.PLANS);
      page.table(
          Phrases.planTitles(data.plans()), data.plans().stream().map(Phrases::plan).toList());
    }
  }

  private void measured() {
    if (!data.measured().isEmpty()) {
      page.heading(2, "What was measured");
      page.sentence(Phrases.MEASURED);
      page.table(Phrases.MEASURED_TITLES, data.measured().stream().map(phrases::measured).toList());
    }
  }

  private void host(HostReport host) {
    page.heading(3, host.name());
    if (!host.isReachable()) {
      page.sentence(phrases.unreachable(host));
    }
    host.warnings().forEach(page::sentence);
    pools(host);
    policies(host);
    host.notes().forEach(page::sentence);
    volumes(host);
  }

  private void pools(HostReport host) {
    var rows = new ArrayList<List<String>>();
    for (var pool : host.pools()) {
      var growth = pool.growth();
      rows.add(
          List.of(
              pool.name(),
              pool.kind(),
              Phrases.use(pool.data()),
              Phrases.use(pool.metadata()),
              growth == null ? Phrases.NONE : Phrases.perDay(growth.bytesPerDay()),
              Phrases.health(pool.health(), pool.status())));
    }
    table(List.of("Pool", "Kind", "Data", "Metadata", "Growth", "Health"), rows);
  }

  private void policies(HostReport host) {
    var rows = new ArrayList<List<String>>();
    for (var policy : host.policies()) {
      rows.add(
          List.of(
              policy.name(),
              phrases.time(policy.lastSuccess()) + (policy.isOverdue() ? " (overdue)" : ""),
              phrases.time(policy.lastVerified()),
              phrases.copies(policy.copies()),
              Integer.toString(policy.snapshots())));
    }
    table(List.of("Policy", "Last success", "Last verified", "Copied up to", "Snapshots"), rows);
    for (var policy : host.policies()) {
      if (!policy.verdicts().isEmpty()) {
        page.heading(4, policy.title());
        verdicts(policy);
      }
    }
  }

  private void verdicts(PolicyReport policy) {
    table(
        List.of("Snapshot", "What becomes of it", "Because"),
        policy.verdicts().stream()
            .map(verdict -> List.of(verdict.snapshot(), verdict.word(), verdict.reason()))
            .toList());
  }

  private void volumes(HostReport host) {
    var rows = new ArrayList<List<String>>();
    for (var volume : host.volumes()) {
      var mounted = volume.mountPoint() == null ? "" : volume.mountPoint() + ": ";
      rows.add(
          List.of(
              volume.name(),
              Phrases.kind(volume.kind()),
              Words.roughBytes(volume.sizeBytes()),
              Phrases.use(volume.data()),
              mounted + Phrases.use(volume.fileSystem()),
              Phrases.health(volume.health(), volume.status())));
    }
    table(List.of("Volume", "Kind", "Size", "In use", "File system", "Health"), rows);
  }

  private void actions() {
    if (data.done().isEmpty()) {
      page.sentence("Nothing was done in this time.");
      return;
    }
    table(
        List.of("When", "Host", "Who", "What", "To what", "Result", "In detail"),
        data.doneNewestFirst().stream()
            .map(action ->
                List.of(
                    phrases.time(action.at()),
                    action.host(),
                    action.actor(),
                    action.what(),
                    action.target(),
                    action.result(),
                    action.detail()))
            .toList());
  }

  private void table(List<String> titles, List<List<String>> rows) {
    if (!rows.isEmpty()) {
      page.table(titles, rows);
    }
  }
}
