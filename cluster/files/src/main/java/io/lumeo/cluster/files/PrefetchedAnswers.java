package io.lumeo.cluster.files;

import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.cluster.protocol.files.S3PropertyKeys;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/// The answers of a [ClusterFileRequest.Prefetch], indexed by the queries that it replaces. Each is
/// given once, so a caller that asks again, for example to retry, reaches the masters. Thread-safe.
final class PrefetchedAnswers {
  private final Map<ClusterFileRequest<?>, Record> replies = new ConcurrentHashMap<>();
  private final Map<String, DirectoryStorageRule> rules = new ConcurrentHashMap<>();

  private final boolean servesOneRequest;

  /// Creates an instance that never has answers.
  PrefetchedAnswers() {
    servesOneRequest = false;
  }

  PrefetchedAnswers(ClusterFileRequest.Prefetch request, ClusterFileRequest.PrefetchReply reply) {
    servesOneRequest = true;
    var version = reply.version();
    var spans = reply.spans();
    put(
        new ClusterFileRequest.Head(request.path()),
        new ClusterFileRequest.VersionReply(version, false));
    if (version != null && spans != null) {
      put(new ClusterFileRequest.LocateSpans(version.id(), 0), spans);
    }
    for (int i = 0; i < reply.properties().size(); i++) {
      put(
          new ClusterFileRequest.GetProperty(request.properties().get(i)),
          reply.properties().get(i));
    }
    rules.put(request.directory(), reply.rule());
  }

  @SuppressWarnings("unchecked") // put checks the type
  <R extends Record> @Nullable R take(ClusterFileRequest<R> query) {
    return (R) replies.remove(query);
  }

  @Nullable DirectoryStorageRule takeRule(String path) {
    return rules.remove(path);
  }

  /// Adds the answers that came with the reply to a change.
  void add(ClusterFileRequest.ChangeReply reply) {
    var bucket = reply.bucket();
    if (servesOneRequest && bucket != null) {
      rules.put(bucket.name() + "/", bucket.rule());
      put(
          new ClusterFileRequest.GetProperty(S3PropertyKeys.VERSIONING + bucket.name()),
          bucket.versioning());
    }
  }

  void clear() {
    replies.clear();
    rules.clear();
  }

  private <R extends Record> void put(ClusterFileRequest<R> query, R reply) {
    replies.put(query, reply);
  }
}
