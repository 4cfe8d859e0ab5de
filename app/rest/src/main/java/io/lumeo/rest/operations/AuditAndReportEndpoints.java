package io.lumeo.rest.operations;

import io.lumeo.accounts.AccountService;
import io.lumeo.agent.monitoring.GeneratedReport;
import io.lumeo.audit.AuditChainStatus;
import io.lumeo.audit.AuditEntry;
import io.lumeo.audit.AuditQuery;
import io.lumeo.audit.AuditRecord;
import io.lumeo.audit.AuditResult;
import io.lumeo.block.StorageException;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.HttpBodyType;
import io.lumeo.http.RequestContext;
import io.lumeo.rest.EndpointGroup;
import io.lumeo.rest.Paginator;
import io.lumeo.service.environment.LocalUser;
import io.lumeo.service.server.MonitoringService;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/// The REST routes for the audit log and reports.
public final class AuditAndReportEndpoints implements EndpointGroup {
  private static final String AUDIT = "/api/v1/audit";
  private static final String REPORTS = "/api/v1/reports";
  private static final long DEFAULT_LIMIT = 100;
  private static final int MAX_LIMIT = 1000;
  private static final Duration DEFAULT_PERIOD = Duration.ofDays(7);

  /// Reports are self-contained and have no scripts.
  private static final String REPORT_POLICY =
      "default-src 'none'; style-src 'unsafe-inline'; img-src data:; frame-ancestors 'none'";

  private final MonitoringService monitoring;

  AuditAndReportEndpoints(MonitoringService monitoring) {
    this.monitoring = monitoring;
  }

  @Override
  public List<ApiRoute> routes() {
    return List.of(
        ApiRoute.of("GET", AUDIT, "searches the audit log, newest first", this::audit)
            .queryParam("after", "integer")
            .queryParam("limit", "integer")
            .queryParam("actor", "string")
            .queryParam("verb", "string")
            .queryParam("result", "string")
            .queryParam("text", "string")
            .queryParam("summary", "boolean")
            .produces(HttpBodyType.many(AuditView.class)),
        ApiRoute.of("POST", AUDIT + "/verify", "verifies the audit log's hash chain", _ -> verify())
            .readOnly()
            .withDeadline(ApiRoute.LONG_DEADLINE)
            .produces(HttpBodyType.one(AuditVerificationView.class)),
        ApiRoute.of("GET", REPORTS, "lists the reports, newest first", _ -> reports())
            .produces(HttpBodyType.many(ReportView.class)),
        ApiRoute.of("POST", REPORTS, "creates a report", this::report)
            .consumes(HttpBodyType.one(ReportRequest.class))
            .creates(HttpBodyType.one(ReportView.class)),
        ApiRoute.of("GET", REPORTS + "/{report}", "returns a report's content", this::page)
            .produces(HttpBodyType.other("text/html")));
  }

  // --- audit log

  /// An audit record.
  ///
  /// @param via the source: an address, `local` or `schedule`
  /// @param object the target's path, otherwise its UUIDs
  /// @param before the values before the change
  /// @param after the values after it
  /// @param commands the executed commands, as argument vectors
  public record AuditView(
      long sequence,
      Instant at,
      String actor,
      String via,
      String verb,
      String object,
      String result,
      String reason,
      Map<String, String> before,
      Map<String, String> after,
      List<List<String>> commands,
      long durationMillis,
      String hash) {
    public static AuditView of(AuditRecord item) {
      var entry = item.entry();
      return new AuditView(
          item.sequence(),
          item.time(),
          entry.actor(),
          entry.source(),
          entry.verb(),
          nameIn(entry),
          entry.result().label(),
          entry.message(),
          entry.before(),
          entry.after(),
          entry.executed().stream().map(executed -> executed.argv()).toList(),
          entry.duration().toMillis(),
          item.hash());
    }
  }

  /// Prefers a path or name, and falls back to the UUIDs.
  private static String nameIn(AuditEntry entry) {
    return entry.targets().stream()
        .filter(target -> target.contains("/"))
        .findFirst()
        .or(entry::objectName)
        .orElseGet(() -> String.join(", ", entry.targets()));
  }

  /// `after` is the sequence of the last line that the caller has: older ones follow.
  private ApiResponse audit(RequestContext call) throws IOException {
    long limit = call.number("limit").orElse(DEFAULT_LIMIT);
    if (limit < 1 || limit > MAX_LIMIT) {
      throw new StorageException.InvalidArgument(
          "invalid limit %d: must be between 1 and %d".formatted(limit, MAX_LIMIT));
    }
    var query =
        new AuditQuery(
            Optional.empty(),
            Optional.empty(),
            call.query("actor"),
            call.query("verb").stream().toList(),
            Optional.empty(),
            call.enumParam("result", AuditResult.class, "invalid result '%s': expected one of %s"),
            call.number("after").map(OptionalLong::of).orElse(OptionalLong.empty()),
            call.query("text"),
            (int) limit);
    var records = new ArrayList<>(search(call, query));
    if (query.actor().filter(AccountService.OWNER::equals).isPresent()) {
      // Up to release 0.3.0, the owner's requests were recorded under that name.
      records.addAll(search(call, query.withActor(Optional.of(LocalUser.current().actor()))));
      records.sort(Comparator.comparingLong(AuditRecord::sequence).reversed());
    }
    var page = records.stream().limit(limit).map(AuditView::of).toList();
    return page.size() < limit
        ? ApiResponse.ok(page)
        : ApiResponse.ok(page)
            .withHeader(
                "Link", Paginator.nextLink(call, AUDIT, Long.toString(page.getLast().sequence())));
  }

  private List<AuditRecord> search(RequestContext call, AuditQuery query) throws IOException {
    return call.flag("summary") ? monitoring.summarizeAudit(query) : monitoring.searchAudit(query);
  }

  /// The result of verifying the hash chain.
  ///
  /// @param entries the number of records checked
  /// @param problem the error and its line, or null
  /// @param withoutOutcome the intents of running or interrupted changes
  public record AuditVerificationView(
      boolean valid, long entries, @Nullable String problem, List<AuditView> withoutOutcome) {}

  private ApiResponse verify() throws IOException {
    return ApiResponse.ok(
        switch (monitoring.verifyAudit()) {
          case AuditChainStatus.Intact intact ->
              new AuditVerificationView(
                  true,
                  intact.records(),
                  null,
                  intact.withoutOutcome().stream().map(AuditView::of).toList());
          case AuditChainStatus.Broken broken ->
              new AuditVerificationView(false, broken.line(), broken.toString(), List.of());
        });
  }

  // --- reports

  /// A stored report.
  ///
  /// @param from the start of the reporting period
  public record ReportView(String id, String title, Instant from, Instant to, Instant createdAt) {
    static ReportView of(GeneratedReport report) {
      return new ReportView(report.id(), report.report(), report.from(), report.at(), report.at());
    }
  }

  /// A request to create a report.
  ///
  /// @param report the name of a configured report; null for a full report
  /// @param days the length of the period; 7 by default
  public record ReportRequest(@Nullable String report, @Nullable Integer days) {}

  private ApiResponse reports() {
    return ApiResponse.ok(monitoring.reports().stream().map(ReportView::of).toList());
  }

  private ApiResponse report(RequestContext call) throws IOException {
    var wanted = call.body(ReportRequest.class);
    var period = wanted.days() == null ? DEFAULT_PERIOD : Duration.ofDays(wanted.days());
    if (period.isNegative() || period.isZero() || period.toDays() > 731) {
      throw new StorageException.InvalidArgument(
          "invalid 'days' value %d: must be between 1 and 731".formatted(period.toDays()));
    }
    try {
      var created = createReport(Optional.ofNullable(wanted.report()), period);
      return ApiResponse.created(REPORTS + "/" + created.id(), ReportView.of(created));
    } catch (IllegalArgumentException e) {
      throw new StorageException.NotFound(String.valueOf(e.getMessage()));
    }
  }

  /// One at a time: a report reads the history of everything.
  private synchronized GeneratedReport createReport(Optional<String> name, Duration period)
      throws IOException {
    return monitoring.createReport(name, period);
  }

  private ApiResponse page(RequestContext call) throws IOException {
    var id = call.pathParam("report");
    var report =
        monitoring.reports().stream()
            .filter(any -> any.id().equals(id))
            .findFirst()
            .orElseThrow(
                () -> new StorageException.NotFound("report '%s' does not exist".formatted(id)));
    var isPage = report.file().toString().endsWith(".html");
    try {
      return ApiResponse.file(
              isPage ? "text/html; charset=utf-8" : "text/markdown; charset=utf-8", report.file())
          .withHeader("Content-Security-Policy", REPORT_POLICY);
    } catch (NoSuchFileException _) {
      throw new StorageException.NotFound(
          "the file of report '%s' is missing: %s".formatted(id, report.file()));
    }
  }
}
