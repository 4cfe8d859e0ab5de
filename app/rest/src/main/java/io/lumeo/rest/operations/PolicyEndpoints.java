package io.lumeo.rest.operations;

import io.lumeo.agent.runs.BackupStatus;
import io.lumeo.agent.runs.PolicyStatus;
import io.lumeo.agent.runs.ResolvedPolicy;
import io.lumeo.agent.runs.RetentionExplanation;
import io.lumeo.agent.runs.SnapshotCopyStatus;
import io.lumeo.agent.runs.UpcomingPolicyRun;
import io.lumeo.agent.validation.ClassicSnapshotCost;
import io.lumeo.block.StorageException;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.configuration.settings.VolumeSelector;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.HttpBodyType;
import io.lumeo.http.RequestContext;
import io.lumeo.policies.CronSchedule;
import io.lumeo.policies.JobSchedule;
import io.lumeo.policies.RetentionCalendarPeriod;
import io.lumeo.policies.RetentionPolicy;
import io.lumeo.policies.RetentionPreview;
import io.lumeo.problem.Message;
import io.lumeo.problem.Problem;
import io.lumeo.rest.EndpointGroup;
import io.lumeo.rest.Paginator;
import io.lumeo.rest.operations.PolicyView.ReplicationView;
import io.lumeo.rest.operations.PolicyView.RetentionView;
import io.lumeo.service.policy.PolicyRunService;
import io.lumeo.service.policy.PolicyService;
import io.lumeo.service.server.AgentFacade;
import io.lumeo.service.server.StorageSystemRegistry;
import io.lumeo.storage.naming.VolumeTags;
import java.io.IOException;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The REST routes for policies, their runs, retention and growth.
record PolicyEndpoints(AgentFacade managed, StorageSystemRegistry systems)
    implements EndpointGroup {
  static final String POLICIES = "/api/v1/policies";
  static final String POLICY = POLICIES + "/{policy}";

  /// The user-editable fields of a policy.
  static final List<String> SETTINGS =
      List.of(
          "title",
          "enabled",
          "schedule",
          "zone",
          "retention",
          "selectors",
          "perOrigin",
          "onOriginGrowth");

  private static final int RUNS_SHOWN = 10;
  private static final int DEFAULT_DAYS = 30;
  private static final int MAX_DAYS = 400;

  @Override
  public List<ApiRoute> routes() {
    return List.of(
        ApiRoute.of("GET", POLICIES, "lists the policies", this::policies)
            .produces(HttpBodyType.many(PolicyView.class)),
        ApiRoute.of(
                "POST",
                POLICIES + "/preview",
                "previews a schedule and retention rules",
                this::preview)
            .readOnly()
            .consumes(HttpBodyType.one(PolicyPreviewRequest.class))
            .produces(HttpBodyType.one(PolicyPreviewView.class)),
        ApiRoute.of(
                "GET",
                POLICY,
                "returns a policy",
                call -> ApiResponse.ok(view(call, call.pathParam("policy"), List.of())))
            .versionedBy(SETTINGS.toArray(String[]::new))
            .produces(HttpBodyType.one(PolicyView.class)),
        ApiRoute.of("POST", POLICY + "/run", "runs a policy now", this::run)
            .queryParam(ApiRoute.DRY_RUN, "boolean")
            .produces(HttpBodyType.many(OperationResultView.class)),
        ApiRoute.of(
                "GET", "/api/v1/retention", "explains which snapshots are kept", this::retention)
            .queryParam("policy", "string")
            .queryParam("system", "string")
            .paged()
            .produces(HttpBodyType.many(RetentionDecisionView.class)),
        ApiRoute.of(
                "GET",
                "/api/v1/growth",
                "explains the decisions of the auto-extend rules",
                this::growth)
            .produces(HttpBodyType.many(GrowthView.class)));
  }

  private ApiResponse policies(RequestContext call) throws IOException {
    var views = new ArrayList<PolicyView>();
    for (var policy : managed.configuration().policies()) {
      views.add(view(call, policy.id(), List.of()));
    }
    return ApiResponse.ok(views);
  }

  PolicyView view(RequestContext call, String id, List<Message> warnings) throws IOException {
    var resolved = ResolvedPolicy.of(managed.configuration().policy(id));
    var status = new PolicyService(HttpUserInteraction.context(systems, call)).status(id);
    var settings = resolved.settings();

    var selected = selected(resolved);
    return new PolicyView(
        settings.id(),
        settings.title().isEmpty() ? settings.id() : settings.title(),
        settings.enabled(),
        settings.timetable().schedule(),
        settings.timetable().zone().getId(),
        settings.timetable().jitter().toSeconds(),
        retentionView(settings.retention()),
        settings.volumes().stream().map(VolumeSelector::toString).toList(),
        selected.stream().map(one -> one.system() + ": " + one.name()).toList(),
        selected,
        status.lastRun(),
        copies(resolved, status),
        status.backups().stream().map(one -> backups(resolved, one)).toList(),
        UpcomingPolicyRun.of(resolved.id(), resolved.timetable(), managed.now(), RUNS_SHOWN),
        settings.snapshot().perOrigin(),
        settings.snapshot().onOriginGrowth().orElse(null),
        ClassicSnapshotCost.of(resolved, managed.inventories())
            .map(it -> new PolicyView.ClassicSnapshotsView(it.volumes(), it.kept(), it.writes()))
            .orElse(null),
        warnings);
  }

  private static RetentionView retentionView(RetentionPolicy rules) {
    return new RetentionView(
        rules.count(RetentionCalendarPeriod.HOUR),
        rules.count(RetentionCalendarPeriod.DAY),
        rules.count(RetentionCalendarPeriod.WEEK),
        rules.count(RetentionCalendarPeriod.MONTH),
        rules.count(RetentionCalendarPeriod.QUARTER),
        rules.count(RetentionCalendarPeriod.YEAR),
        rules.last(),
        rules.minimum(),
        rules.deletedVolumes() == null
            ? 0
            : (int) rules.deletedVolumes().plusDays(1).minusNanos(1).toDays());
  }

  private PolicyView.PolicyBackupsView backups(ResolvedPolicy resolved, BackupStatus status) {
    var settings = status.settings();
    var oldest = managed.now().minus(settings.maximumAge());
    var volumes = new ArrayList<PolicyView.VolumeBackupState>();
    for (var seen : managed.inventories()) {
      for (var volume : resolved.volumes(seen.system(), seen)) {
        var last = VolumeTags.lastBackupIn(volume.tags(), settings.id()).orElse(null);
        volumes.add(
            new PolicyView.VolumeBackupState(
                seen.system(),
                seen.displayNameOf(volume),
                last,
                last != null && last.isBefore(oldest)));
      }
    }
    return new PolicyView.PolicyBackupsView(
        settings.name(),
        retentionView(settings.retention()),
        status.failures().stream().map(Problem::detail).distinct().toList(),
        volumes);
  }

  private List<PolicyView.SelectedVolume> selected(ResolvedPolicy resolved) {
    var names = new ArrayList<PolicyView.SelectedVolume>();
    for (var seen : managed.inventories()) {
      resolved
          .volumes(seen.system(), seen)
          .forEach(volume ->
              names.add(new PolicyView.SelectedVolume(seen.system(), seen.nameOf(volume))));
    }
    return names;
  }

  /// Queued ones too, so that the caller sees its request.
  private List<ReplicationView> copies(ResolvedPolicy resolved, PolicyStatus status) {
    var views = new ArrayList<ReplicationView>();
    for (var member : managed.members()) {
      var statuses =
          status.copies().stream()
              .filter(copy -> copy.from().equals(member.name()))
              .collect(Collectors.toMap(SnapshotCopyStatus::copies, entry -> entry));
      boolean selects =
          member
              .inventory()
              .filter(inventory -> !resolved.volumes(member.name(), inventory).isEmpty())
              .isPresent();
      for (var copies : resolved.settings().copies()) {
        var begun = statuses.get(copies);
        if (begun != null || selects) {
          views.add(
              new ReplicationView(
                  member.name(),
                  copies.to(),
                  copies.pool().orElse(null),
                  begun == null ? null : begun.upTo()));
        }
      }
    }
    return views;
  }

  // --- preview

  private ApiResponse preview(RequestContext call) throws IOException {
    var wanted = call.body(PolicyPreviewRequest.class);
    var days = wanted.days() == null ? DEFAULT_DAYS : wanted.days();
    if (days < 1 || days > MAX_DAYS) {
      throw new StorageException.InvalidArgument(
          "invalid 'days' value %d: must be between 1 and %d".formatted(days, MAX_DAYS));
    }
    try {
      var timetable = timetable(wanted);
      var calendar =
          RetentionPreview.of(
              timetable,
              retention(wanted.retention()).withZone(timetable.zone()),
              managed.now(),
              days);
      return ApiResponse.ok(
          new PolicyPreviewView(
              UpcomingPolicyRun.of("preview", timetable, managed.now(), RUNS_SHOWN),
              calendar.days(),
              calendar.truncatedAt()));
    } catch (IllegalArgumentException | DateTimeException e) {
      throw new StorageException.InvalidArgument(String.valueOf(e.getMessage()));
    }
  }

  private static JobSchedule timetable(PolicyPreviewRequest wanted) {
    var jitter = wanted.jitterSeconds() == null ? 0 : wanted.jitterSeconds();
    return new JobSchedule(
        "preview",
        CronSchedule.parse(wanted.schedule(), "preview"),
        wanted.zone() == null ? ZoneId.systemDefault() : ZoneId.of(wanted.zone()),
        Duration.ofSeconds(jitter),
        null);
  }

  private static RetentionPolicy retention(@Nullable RetentionView wanted) {

    if (wanted == null) {
      return RetentionPolicy.defaults("preview");
    }
    var buckets = new EnumMap<RetentionCalendarPeriod, Integer>(RetentionCalendarPeriod.class);
    put(buckets, RetentionCalendarPeriod.HOUR, wanted.hourly());
    put(buckets, RetentionCalendarPeriod.DAY, wanted.daily());
    put(buckets, RetentionCalendarPeriod.WEEK, wanted.weekly());
    put(buckets, RetentionCalendarPeriod.MONTH, wanted.monthly());
    put(buckets, RetentionCalendarPeriod.QUARTER, wanted.quarterly());
    put(buckets, RetentionCalendarPeriod.YEAR, wanted.yearly());
    var last = wanted.last() == null ? 0 : count("last", wanted.last());
    var minimum = wanted.minKeep() == null ? 2 : count("minKeep", wanted.minKeep());
    var kept = last + minimum + buckets.values().stream().mapToInt(count -> count).sum();
    return new RetentionPolicy(
        "preview",
        ZoneId.of("UTC"),
        buckets,
        RetentionPolicy.Pick.NEWEST,
        last,
        null,
        minimum,
        Duration.ofHours(6),
        kept + 1);
  }

  private static void put(
      Map<RetentionCalendarPeriod, Integer> buckets,
      RetentionCalendarPeriod bucket,
      @Nullable Integer count) {
    if (count != null && count != 0) {
      buckets.put(bucket, count(bucket.configKey(), count));
    }
  }

  private static int count(String key, int count) {
    if (count > RetentionPolicy.MAX_KEPT) {
      throw new IllegalArgumentException(
          "'%s' is %d, but must be at most %d".formatted(key, count, RetentionPolicy.MAX_KEPT));
    }
    return count;
  }

  // --- manual runs

  private ApiResponse run(RequestContext call) throws IOException, InterruptedException {
    var runs = new PolicyRunService(HttpUserInteraction.context(systems, call));
    return ApiResponse.ok(
        OperationResultView.ofPolicy(runs.run(call.pathParam("policy")).results()));
  }

  // --- retention

  /// The retention decision for one snapshot.
  ///
  /// @param volume the origin's display name
  /// @param policy the owning policy, or null
  public record RetentionDecisionView(
      String system,
      String volume,
      String snapshot,
      String uuid,
      @Nullable Instant createdAt,
      @Nullable String policy,
      boolean keep,
      List<String> reasons) {
    static RetentionDecisionView of(RetentionExplanation.Line line) {
      return new RetentionDecisionView(
          line.host(),
          line.volume(),
          line.snapshot(),
          line.uuid(),
          line.created(),
          line.policy(),
          line.keep(),
          line.reasons());
    }

    /// Sorts by volume, then by creation time.
    String sortKey() {
      return String.join(" ", system, volume, String.valueOf(createdAt), uuid);
    }
  }

  private ApiResponse retention(RequestContext call) throws IOException {

    var wanted = call.query("policy");
    var runs =
        new PolicyRunService(
            HttpUserInteraction.context(systems, call).withHost(call.query("system")));
    var lines =
        runs.retention(wanted.orElse(null)).rows().stream()
            .filter(line -> wanted.isEmpty() || wanted.get().equals(line.policy()))
            .map(RetentionDecisionView::of)
            .toList();
    return Paginator.of(call, lines, RetentionDecisionView::sortKey, Comparator.naturalOrder());
  }

  // --- growth

  /// An object covered by a growth rule, and the current decision.
  ///
  /// @param threshold in percent
  /// @param step formatted, such as `20 %`
  /// @param maximum in bytes, or null
  /// @param decision `nothing`, `grow`, `add-devices`, `blocked` or `delegated`
  /// @param hints suggestions and obstacles
  public record GrowthView(
      String system,
      String object,
      String uuid,
      String target,
      String rule,
      long usedBytes,
      long sizeBytes,
      int threshold,
      String step,
      @Nullable Long maximum,
      String decision,
      String reason,
      List<String> hints) {}

  private ApiResponse growth(RequestContext call) throws IOException {
    var runs = new PolicyRunService(HttpUserInteraction.context(systems, call));
    return ApiResponse.ok(runs.growth().rows().stream().map(PolicyEndpoints::view).toList());
  }

  private static GrowthView view(PolicyRunService.GrowthStatus growth) {
    var item = growth.item();
    var explained = growth.explanation();
    return new GrowthView(
        explained.host(),
        item.name(),
        item.uuid(),
        JsonRecordMapper.enumName(item.facts().target()),
        item.settings().name(),
        item.facts().usage().usedBytes(),
        item.facts().usage().sizeBytes(),
        item.rule().thresholdPercent(),
        item.rule().step().format(),
        item.rule().maximumBytes(),
        explained.decision(),
        explained.reason(),
        explained.hints());
  }
}
