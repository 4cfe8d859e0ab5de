package io.lumeo.cluster.api;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.cluster.protocol.files.DirectoryStorageRuleUpdate;
import io.lumeo.common.text.InvalidQuantityException;
import io.lumeo.common.text.UnitFormat;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.RequestContext;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Master REST routes for directory rules.
public record DirectoryRuleRoutes(BlockingClusterClient calls) {
  private static final String PATH = "/api/v1/rules";
  private static final String FOREVER = "forever";
  private static final String PREFIX =
      "The path prefix, such as logs/; empty for all files. Required.";
  private static final String CONFIRM =
      "Set to 1 to allow shorter retention of versions or deleted files.";

  /// A [DirectoryStorageRule] in the syntax of the request parameters.
  record DirectoryRuleResponse(
      String prefix,
      String keepVersions,
      String keepTrash,
      int replicas,
      int minReplicas,
      String erasureCoding,
      @Nullable String erasureCodingAfter,
      @Nullable Long erasureCodingMinBytes) {
    static DirectoryRuleResponse of(DirectoryStorageRule rule) {
      var erasureCoding = rule.redundancy().erasureCoding();
      return new DirectoryRuleResponse(
          rule.prefix(),
          text(rule.keepVersions()),
          text(rule.keepTrash()),
          rule.redundancy().replicas(),
          rule.redundancy().counts().minReplicas(),
          erasureCoding == null ? "none" : erasureCoding.data() + "+" + erasureCoding.parity(),
          erasureCoding == null ? null : UnitFormat.format(erasureCoding.after()),
          erasureCoding == null ? null : erasureCoding.minFileBytes());
    }
  }

  record DirectoryRuleList(List<DirectoryRuleResponse> rules) {}

  public List<ApiRoute> routes() {
    return List.of(
        SnakeCaseJson.route(
            "GET",
            PATH,
            "List directory rules. Each file follows the rule with the longest matching prefix.",
            DirectoryRuleList.class,
            _ -> new DirectoryRuleList(rules().stream().map(DirectoryRuleResponse::of).toList())),
        SnakeCaseJson.route(
                "PUT",
                PATH,
                "Set a directory rule; omitted settings keep their current values.",
                DirectoryRuleResponse.class,
                this::set)
            .withQuery("prefix", PREFIX)
            .withQuery("keep_versions", "How long a replaced version is kept: 0s, 30d, forever.")
            .withQuery("keep_trash", "How long a deleted file is kept in the trash.")
            .withQuery("replicas", "The number of replicas, 1 to 3, also for existing files.")
            .withQuery("min_replicas", "The number of replicas that a write needs.")
            .withQuery(
                "erasure_coding", "Erasure coding as data+parity fragments, such as 6+3, or none.")
            .withQuery(
                "erasure_coding_after",
                "How long a full segment of file data stays replicated before it is"
                    + " erasure-coded.")
            .withQuery("erasure_coding_min_bytes", "Files below this size are not erasure-coded.")
            .withQuery("confirm", CONFIRM),
        SnakeCaseJson.route(
                "DELETE",
                PATH,
                "Remove a directory rule. Returns the inherited rule that now applies.",
                DirectoryRuleResponse.class,
                this::remove)
            .withQuery("prefix", PREFIX)
            .withQuery("confirm", CONFIRM));
  }

  private DirectoryRuleResponse set(RequestContext request) throws IOException {
    var prefix = prefix(request);
    long replicas = request.number("replicas", 1, 3, -1);
    long minReplicas = request.number("min_replicas", 1, 3, -1);
    long minBytes = request.number("erasure_coding_min_bytes", 0, Long.MAX_VALUE, -1);
    var edit =
        new DirectoryStorageRuleUpdate(
            durationParameter(request, "keep_versions"),
            durationParameter(request, "keep_trash"),
            replicas < 0 ? null : (int) replicas,
            minReplicas < 0 ? null : (int) minReplicas,
            // A plus that was not encoded arrives as a space.
            request.query("erasure_coding").map(it -> it.replace(' ', '+')).orElse(null),
            durationParameter(request, "erasure_coding_after"),
            minBytes < 0 ? null : minBytes);
    var old = DirectoryStorageRule.of(prefix, rules());
    var rule = edit.applyTo(prefix, old);
    requireConfirmation(request, old, rule);
    calls.applyChange(edit.toChange(rule));
    return DirectoryRuleResponse.of(rule);
  }

  private DirectoryRuleResponse remove(RequestContext request) throws IOException {
    var prefix = prefix(request);
    var rules = rules();
    var rule = DirectoryStorageRule.inherited(prefix, rules);
    requireConfirmation(request, DirectoryStorageRule.of(prefix, rules), rule);
    calls.applyChange(new ClusterFileChange.RemoveRule(prefix));
    return DirectoryRuleResponse.of(rule);
  }

  private List<DirectoryStorageRule> rules() throws IOException {
    return calls.callLeader(new ClusterFileRequest.ListRules()).rules();
  }

  private static void requireConfirmation(
      RequestContext request, DirectoryStorageRule old, DirectoryStorageRule rule)
      throws IOException {
    if (request.number("confirm", 0, 1, 0) == 0 && rule.keepsLessThan(old)) {
      throw new ClusterException(
          Code.REFUSED,
          "this change shortens the retention of old versions or deleted files; add"
              + " confirm=1 to proceed");
    }
  }

  private static String prefix(RequestContext request) throws ClusterException {
    return request
        .query("prefix")
        .map(it -> it.replaceFirst("^/+", ""))
        .orElseThrow(() ->
            new ClusterException(
                Code.INVALID, "the 'prefix' parameter is required; leave it empty for all files"));
  }

  private static @Nullable Duration durationParameter(RequestContext request, String name)
      throws ClusterException {
    var text = request.query(name).orElse(null);
    if (text == null) {
      return null;
    }
    try {
      if (text.equals(FOREVER)) {
        return DirectoryStorageRule.FOREVER;
      }
      return name.startsWith("keep_")
          ? UnitFormat.parseRetention(text)
          : UnitFormat.parseDuration(text);
    } catch (InvalidQuantityException e) {
      throw new ClusterException(Code.INVALID, "'%s' %s".formatted(name, e.problem()));
    }
  }

  private static String text(Duration time) {
    return time.equals(DirectoryStorageRule.FOREVER) ? FOREVER : UnitFormat.formatRetention(time);
  }
}
