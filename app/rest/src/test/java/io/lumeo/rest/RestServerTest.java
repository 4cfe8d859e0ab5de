package io.lumeo.rest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.common.json.Json;
import io.lumeo.pools.NbdExportView;
import io.lumeo.pools.PoolHandle;
import io.lumeo.service.client.CancelingProgressRecorder;
import io.lumeo.service.client.ClientTestAccess;
import io.lumeo.service.client.DirectoryPoolStorageSystem;
import io.lumeo.service.client.NetworkNamespace;
import io.lumeo.service.client.RunningServerInfo;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.testing.RepositoryPaths;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.thin.PoolProgressMonitor;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.StandardProtocolFamily;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.channels.ServerSocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The resources over the real server, on a real pool.
class RestServerTest extends RestServerTestBase {

  private PlanOutcome apply(Change change) throws StorageException {
    return remote.apply(remote.plan(change), io.lumeo.common.ProgressMonitor.none());
  }

  private String uuid(String name) throws IOException {
    return local.volumes().uuid(local.volumes().get(name));
  }

  private Change volume(String name) throws IOException {
    return new Change.CreateVolume(local.pool().uuid(), name, GIB, new TreeSet<>());
  }

  private HttpResponse<String> send(String method, String path, String body) throws Exception {
    return send(
        request(method, path, body)
            .header("Authorization", token.authorization())
            .header("Content-Type", "application/json"));
  }

  private HttpRequest.Builder request(String method, String path, String body) {
    var uri = URI.create("http://127.0.0.1:" + server.address().getPort() + path);
    return HttpRequest.newBuilder(uri)
        .method(
            method,
            body.isEmpty()
                ? HttpRequest.BodyPublishers.noBody()
                : HttpRequest.BodyPublishers.ofString(body));
  }

  private HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
    return http.send(request.build(), HttpResponse.BodyHandlers.ofString());
  }

  private static Map<?, ?> json(HttpResponse<String> response) throws IOException {
    return (Map<?, ?>) Json.read(response.body().getBytes(StandardCharsets.UTF_8));
  }

  private static void assertProblem(HttpResponse<String> response, int status, String detail)
      throws IOException {
    assertThat(response.statusCode()).isEqualTo(status);
    assertThat(response.headers().firstValue("Content-Type")).hasValue("application/problem+json");
    assertThat(json(response).get("status")).isEqualTo((long) status);
    assertThat((String) json(response).get("detail"))
        .contains(detail)
        .doesNotContain("\n", "Exception", "io.lumeo");
  }

  @Test
  void createsReadsUpdatesAndDeletesAVolume() throws Exception {
    var made =
        send("POST", "/api/v1/systems/local/volumes", "{\"name\":\"v\",\"sizeBytes\":1048576}");
    var path = "/api/v1/systems/local/volumes/" + uuid("v");
    assertThat(json(made).get("created")).isEqualTo(List.of(uuid("v")));

    for (var field :
        List.of(
            "\"sizeBytes\":2097152",
            "\"tags\":[\"t\"]",
            "\"name\":\"w\"",
            "\"properties\":{\"max-iops\":500,\"quota\":65536}")) {
      assertThat(send("PATCH", path, "{" + field + "}").statusCode()).isEqualTo(200);
      assertThat(send("GET", path, "").body()).contains(field);
    }
    assertThat(send("GET", "/metrics", "").body())
        .containsPattern("lumeo_export_max_iops\\{export=\"w\".*} 500")
        .contains("lumeo_export_throttled_seconds_total");
    assertThat(send("PATCH", path, "{\"properties\":{\"max-iops\":-1}}").statusCode())
        .isEqualTo(400);

    assertThat(send("DELETE", "/api/v1/systems/local/volumes/w", "").statusCode()).isEqualTo(200);
    assertProblem(send("GET", "/api/v1/systems/local/volumes/w", ""), 404, "in the trash");
  }

  @Test
  void snapshotsAreTakenTogetherOrNotAtAll() throws Exception {
    local.volumes().createVolume("v", GIB, Set.of(), null, null);

    var both =
        send(
            "POST",
            "/api/v1/systems/local/snapshots",
            "[{\"name\":\"a\",\"origin\":\"v\"},{\"name\":\"b\",\"origin\":\"v\"}]");
    assertThat(both.statusCode()).isEqualTo(200);
    var none =
        send(
            "POST",
            "/api/v1/systems/local/snapshots",
            "[{\"name\":\"c\",\"origin\":\"v\"},{\"name\":\"a\",\"origin\":\"v\"}]");
    assertProblem(none, 409, "'a'");

    assertThat(local.list())
        .extracting(io.lumeo.thin.volume.ThinVolume::name)
        .containsExactly("a", "b", "v");
    assertThat(send("GET", "/api/v1/systems/local/snapshots?origin=x", "").body()).isEqualTo("[]");
  }

  @Test
  void distinguishesVolumesFromSnapshots() throws Exception {
    local.volumes().createVolume("v", GIB, Set.of(), null, null);
    local.volumes().createSnapshot("s", "v", Set.of());

    assertProblem(send("DELETE", "/api/v1/systems/local/volumes/s", ""), 404, "is a snapshot");
    assertProblem(send("DELETE", "/api/v1/systems/local/snapshots/v", ""), 404, "is a volume");
    assertThat(local.list()).hasSize(2);
  }

  @Test
  void theAllocationMapMatchesThePool() throws Exception {
    local.volumes().createVolume("v", GIB, Set.of(), null, null);
    assertThat(send("GET", "/api/v1/systems/local/pools/pool/allocation?parts=8", "").body())
        .isEqualTo(Json.writeString(local.allocation(8)));
    assertThat(send("GET", "/api/v1/systems/local/pools/pool/allocation", "").statusCode())
        .isEqualTo(200);
    assertThat(
            send("GET", "/api/v1/systems/local/pools/pool/allocation?parts=many", "").statusCode())
        .isEqualTo(400);
  }

  @Test
  void theClientSupportsAllOperations() throws Exception {
    apply(volume("v"));
    try (var device = local.volumes().open("v")) {
      device.write(0, MemorySegment.ofArray(new byte[] {1}));
    }
    apply(
        new Change.CreateSnapshot(
            uuid("v"), "s", null, true, true, new TreeSet<>(Set.of("nightly"))));
    apply(new Change.CreateClone(uuid("s"), "c", true, new TreeSet<>()));
    apply(new Change.RollBack(uuid("c"), uuid("s"), true, "safety"));
    apply(
        new Change.SendPoolMessage(
            local.pool().uuid(), "set_transaction_id 0 18446744073709551615"));

    var seen = remote.inventory();
    assertThat(seen.system()).isEqualTo("far");
    assertThat(seen.volumes()).extracting(Volume::name).containsExactly("c", "s", "safety", "v");
    assertThat(seen.volume("pool/s").orElseThrow().tags()).contains("nightly", VolumeTags.MANAGED);
    assertThat(remote.monitoring().usage()).hasSize(5);
    assertThat(
            remote
                .space()
                .exclusiveBytes(Set.of(uuid("c"), "gone"), io.lumeo.common.ProgressMonitor.none()))
        .isEqualTo(Map.of(uuid("c"), 0L));
    assertThat(
            remote
                .space()
                .freedBytes(
                    Map.of("both", Set.of(uuid("s"), uuid("safety")), "missing", Set.of("gone")),
                    io.lumeo.common.ProgressMonitor.none()))
        .isEqualTo(Map.of("both", 0L));
    assertThat(remote.space().snapshotSpace(local.pool().uuid())).hasSize(2);
    assertThat(remote.data().delta(uuid("s"), null).written())
        .containsExactly(new VolumeRange(0, 64 << 10));
    assertThat(remote.data().delta(uuid("safety"), uuid("s")).isEmpty()).isTrue();
    assertThat(remote.monitoring().details(local.pool().uuid()).get("transactionId"))
        .hasToString("18446744073709551615");
    assertThat(client().status()).isEqualTo(local.status());
    assertThat(client().exports()).extracting(NbdExportView::connectionCount).containsExactly(3);
  }

  @Test
  void thePoolIsExtendedAndSet() throws Exception {
    var pool = "/api/v1/systems/local/pools/pool";
    send("PATCH", pool, "{\"dataSizeBytes\":%d}".formatted(2 * GIB));
    send(
        "PATCH",
        pool,
        """
        {"properties":{"low-water":1048576,"discard":"ignore","zero-new-blocks":false,"read-only":true,"error-if-no-space":true,
         "no-space-timeout":5,"auto-extend":"step:1M,max:4G","commit-period":30}}
        """);

    var changed = remote.inventory().pools().getFirst();
    assertThat(changed.data().sizeBytes()).isEqualTo(2 * GIB);
    assertThat(changed.properties().withoutDefaults())
        .hasToString(
            "auto-extend=step:1M,max:4G commit-period=30s discard=ignore error-if-no-space=true low-water=1M no-space-timeout=5s zero-new-blocks=false");
    assertProblem(
        send("PATCH", pool, "{\"properties\":{\"auto-extend\":\"max:%d\"}}".formatted(2 * GIB - 1)),
        400,
        "exceeds the auto-extend maximum of 1.99 GiB; use a larger maximum");
    assertProblem(
        send("PATCH", pool, "{\"dataSizeBytes\":1,\"properties\":{\"read-only\":true}}"),
        400,
        "exactly one of");
    assertProblem(
        send("GET", "/api/v1/systems/local/pools/other/details", ""),
        404,
        "the served pool is 'pool'");
  }

  @Test
  void failuresKeepTheirType() throws Exception {
    apply(volume("v"));

    assertThatThrownBy(() -> apply(volume("v"))).isInstanceOf(StorageException.AlreadyExists.class);
    assertThatThrownBy(() -> apply(new Change.Trim("none")))
        .isInstanceOf(StorageException.NotFound.class);
    assertThatThrownBy(() -> apply(volume("-v")))
        .isInstanceOf(StorageException.InvalidArgument.class);
  }

  @Test
  void serverAppliesOnlyItsOwnPlans() throws Exception {
    var plan = remote.plan(volume("v"));
    var forged =
        new Plan(
            plan.id(),
            "far",
            volume("w"),
            plan.pool(),
            0,
            List.of(),
            List.of(),
            List.of(),
            List.of());

    remote.apply(forged, io.lumeo.common.ProgressMonitor.none());

    assertThat(local.list()).extracting(io.lumeo.thin.volume.ThinVolume::name).containsExactly("v");
    assertProblem(send("POST", "/api/v1/systems/local/plans/other/apply", ""), 409, "plan again");
  }

  @Test
  void resumesAnInterruptedPlan() throws Exception {
    var copy =
        new Change.BeginCopy(
            local.pool().uuid(), "copy", GIB, null, "s", "o", Instant.EPOCH, new TreeSet<>());
    apply(copy);
    var changes = new AtomicInteger();
    serve(
        new DelegatingPool() {
          @Override
          public void relabel(io.lumeo.thin.volume.ThinVolume volume, String name, Set<String> tags)
              throws IOException {
            if (changes.getAndIncrement() == 0) {
              throw new IllegalStateException("cut, as by a crash");
            }
            super.relabel(volume, name, tags);
          }
        });
    var complete = new Change.CompleteCopy(uuid("copy"));
    assertThatThrownBy(() -> apply(complete)).isInstanceOf(StorageException.class);

    var unfinished = remote.recovery().unfinishedPlans();
    assertThat(unfinished).extracting(half -> half.plan().change()).containsExactly(complete);
    assertThat(
            remote
                .recovery()
                .resume(unfinished.getFirst(), io.lumeo.common.ProgressMonitor.none())
                .result())
        .isEqualTo(PlanOutcome.Result.DONE);
    assertThat(remote.recovery().unfinishedPlans()).isEmpty();
    assertThat(VolumeTags.isIncompleteCopy(local.volumes().get("copy").tags())).isFalse();
  }

  /// Otherwise the change would not be audited.
  @Test
  void aServerPlanIsNotAppliedLocally() throws Exception {
    var dir =
        new DirectoryPoolStorageSystem(
            "far", directory, directory.resolve("here"), InstantSource.system(), new Random(1));
    running("test").write(directory);
    var plan = dir.plan(volume("v"));
    assertThat(dir.recordsChanges()).isTrue();

    running("test").remove(directory);

    assertThatThrownBy(() -> dir.apply(plan, io.lumeo.common.ProgressMonitor.none()))
        .isInstanceOf(StorageException.StalePlan.class);
    assertThat(dir.recordsChanges()).isFalse();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '^',
      textBlock =
          """
          POST   | /api/v1/systems/local/volumes        | {"name":              | 400 | not JSON: line 1
          POST   | /api/v1/systems/local/volumes        | {"name":"v","size":1} | 400 | unknown field 'size'
          POST   | /api/v1/systems/local/volumes        | ^^                    | 400 | the body is empty
          POST   | /api/v1/systems/local/volumes        | {"name":"-","sizeBytes":512} | 400 | invalid volume name '-'
          POST   | /api/v1/systems/local/volumes        | {"name":"v","sizeBytes":0}   | 400 | 0 bytes
          DELETE | /api/v1/systems/local/volumes        | ^^                    | 405 | allowed methods: GET, POST
          PUT    | /api/v1/systems/local/volumes/v      | {}                    | 405 | allowed methods: DELETE, GET, PATCH
          GET    | /api/v1/nothing        | ^^                    | 404 | does not exist
          GET    | /nothing.js            | ^^                    | 404 | does not exist
          POST   | /                      | ^^                    | 405 | allowed methods: GET
          GET    | /api/v1/systems/local/volumes?x=1    | ^^                    | 400 | unknown query parameter 'x'
          GET    | /api/v1/systems/local/volumes/..%2Fv | ^^                    | 404 | does not exist
          POST   | /api/v1/systems/local/pools/pool/messages | {"message":"format"} | 400 | format
          """)
  void invalidRequestsReturnAProblem(
      String method, String path, String body, int status, String detail) throws Exception {
    assertProblem(send(method, path, body), status, detail);
  }

  @Test
  void aWrongMethodReturnsTheAllowedOnes() throws Exception {
    var response = send("PUT", "/api/v1/systems/local/volumes", "{}");

    assertThat(response.headers().firstValue("Allow")).hasValue("GET, POST");
  }

  /// Monitoring systems and `curl --head` use HEAD.
  @Test
  void supportsHeadRequests() throws Exception {
    var whole = send("GET", "/api/v1/systems/local/volumes", "");
    var head = send("HEAD", "/api/v1/systems/local/volumes", "");

    assertThat(head.statusCode()).isEqualTo(200);
    assertThat(head.body()).isEmpty();
    assertThat(head.headers().firstValue("Content-Length"))
        .hasValue(Integer.toString(whole.body().length()));
    assertThat(send("HEAD", "/metrics", "").statusCode()).isEqualTo(405);
  }

  @Test
  void onlyJsonIsTaken() throws Exception {
    var form =
        request("POST", "/api/v1/systems/local/volumes", "name=v")
            .header("Authorization", token.authorization())
            .header("Content-Type", "application/x-www-form-urlencoded");

    assertProblem(send(form), 415, "must be JSON");
  }

  /// The body is never read, so a client that sends it anyway may find the connection closed.
  @Test
  void aHugeBodyIsRefused() throws Exception {
    assertThat(
            raw(
                "POST /api/v1/systems/local/volumes HTTP/1.1\r\nHost: localhost\r\nAuthorization: %s\r\n"
                        .formatted(token.authorization())
                    + "Content-Type: application/json\r\nContent-Length: 1048576\r\n\r\n"))
        .startsWith("HTTP/1.1 413")
        .contains("urn:lumeo:problem:too-large");
  }

  @Test
  void onlyHealthIsAccessibleWithoutToken() throws Exception {
    assertThat(send(request("GET", "/health", "")).statusCode()).isEqualTo(200);
    for (var path : List.of("/metrics", "/api/v1/systems/local/volumes", "/api/v1/nothing")) {
      assertProblem(send(request("GET", path, "")), 401, "Authorization: Bearer");
    }
    var wrong =
        request("GET", "/api/v1/systems/local/volumes", "")
            .header("Authorization", "Bearer " + "0".repeat(64));
    assertProblem(send(wrong), 401, "Authorization: Bearer");
  }

  /// Protects against DNS rebinding.
  @Test
  void anotherHostNameIsRefused() throws Exception {
    assertThat(raw("GET /health HTTP/1.1\r\nHost: evil.example:9000\r\nConnection: close\r\n\r\n"))
        .startsWith("HTTP/1.1 421")
        .contains("urn:lumeo:problem:foreign-host");
    assertThat(raw("GET /health HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"))
        .startsWith("HTTP/1.1 200");
  }

  @Test
  void malformedHttpReturnsAProblem() throws Exception {
    assertThat(raw("GET /health HTTP/9.9\r\nHost: localhost\r\n\r\n"))
        .contains("application/problem+json")
        .doesNotContain("Exception");
  }

  private String raw(String request) throws IOException {
    try (var socket = new Socket(InetAddress.getLoopbackAddress(), server.address().getPort())) {
      socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      socket.setSoTimeout((int) TestTimeouts.HANG.toMillis());
      socket.shutdownOutput();
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  @Test
  void reportsAPortInUse() {
    assertThatThrownBy(() -> start(server.address().getPort()))
        .isInstanceOf(StorageException.Busy.class)
        .hasMessageContaining("REST cannot listen on 127.0.0.1:" + server.address().getPort())
        .hasMessageContaining("Address already in use");
  }

  @Test
  void metricNamesAreStable() throws Exception {
    local.volumes().createVolume("v", GIB, Set.of(), null, null);

    var response = send("GET", "/metrics", "");

    assertThat(response.headers().firstValue("Content-Type").orElse("")).startsWith("text/plain");
    assertThat(response.body().lines().filter(line -> line.startsWith("# TYPE ")))
        .containsExactly(
            "# TYPE lumeo_build_info gauge",
            "# TYPE lumeo_export_connections gauge",
            "# TYPE lumeo_export_read_bytes_total counter",
            "# TYPE lumeo_export_reads_total counter",
            "# TYPE lumeo_export_throttled_seconds_total counter",
            "# TYPE lumeo_export_writes_total counter",
            "# TYPE lumeo_export_written_bytes_total counter",
            "# TYPE lumeo_pool_data_size_bytes gauge",
            "# TYPE lumeo_pool_data_used_bytes gauge",
            "# TYPE lumeo_pool_low_water_bytes gauge",
            "# TYPE lumeo_pool_metadata_size_bytes gauge",
            "# TYPE lumeo_pool_metadata_used_bytes gauge",
            "# TYPE lumeo_pool_mode gauge",
            "# TYPE lumeo_pool_needs_check gauge",
            "# TYPE lumeo_pool_snapshot_ticks_left gauge",
            "# TYPE lumeo_pool_snapshots gauge",
            "# TYPE lumeo_pool_transaction_id gauge",
            "# TYPE lumeo_pool_virtual_size_bytes gauge",
            "# TYPE lumeo_pool_volumes gauge",
            "# TYPE lumeo_volume_mapped_bytes gauge",
            "# TYPE lumeo_volume_size_bytes gauge");
    assertThat(response.body())
        .contains("lumeo_export_connections{export=\"v\",pool=\"pool\"} 3.0")
        .contains("lumeo_export_read_bytes_total{export=\"v\",pool=\"pool\"} 4096.0")
        .contains("lumeo_export_written_bytes_total{export=\"v\",pool=\"pool\"} 512.0")
        .contains("lumeo_export_reads_total{export=\"v\",pool=\"pool\"} 2.0")
        .contains("lumeo_export_writes_total{export=\"v\",pool=\"pool\"} 1.0")
        .contains("lumeo_pool_mode{mode=\"write\",pool=\"pool\"} 1")
        .contains("lumeo_volume_size_bytes{kind=\"volume\",pool=\"pool\",volume=\"v\"}");
    var dashboard =
        Files.readString(RepositoryPaths.path(Path.of("docs/grafana/lumeo-exports.json")));
    assertThat(Pattern.compile("lumeo_\\w+").matcher(dashboard).results())
        .isNotEmpty()
        .allSatisfy(metric -> assertThat(response.body()).contains(metric.group() + "{"));
  }

  @Test
  void longOperationsStreamProgress() throws Exception {
    apply(volume("v"));
    var watcher = new CancelingProgressRecorder(Long.MAX_VALUE);

    remote.apply(remote.plan(new Change.Trim(uuid("v"))), watcher);

    assertThat(watcher.updates).first().isEqualTo("0 of 1");
    var lines = watch("POST", "/api/v1/systems/local/volumes/v/trim", "");
    assertThat(lines.headers().firstValue("Content-Type")).hasValue("application/x-ndjson");
    assertThat(lines.body()).startsWith("{\"done\":0,\"total\":1}\n");
    assertThat(lines.body().lines()).last().asString().startsWith("{\"result\":{\"plan\":");
  }

  @Test
  void failuresAreReportedBeforeAndDuringStreaming() throws Exception {
    apply(volume("v"));
    serveInstead(_ -> {
      throw new StorageException.OutOfSpace("no space for it; make some");
    });

    assertThatThrownBy(() -> apply(new Change.Trim(uuid("v"))))
        .isInstanceOf(StorageException.OutOfSpace.class)
        .hasMessageEndingWith("no space for it; make some");
    assertThat(watch("POST", "/api/v1/systems/local/volumes/v/trim", "").body())
        .startsWith("{\"done\":0,")
        .contains("}\n{\"problem\":{\"type\":\"urn:lumeo:problem:");
    assertProblem(watch("POST", "/api/v1/systems/local/volumes/none/trim", ""), 404, "none");
  }

  @Test
  void longOperationsStopWhenTheClientDisconnects() throws Exception {
    apply(volume("v"));
    var stopped = new CountDownLatch(2);
    var working = new Semaphore(0);
    serveInstead(progress -> {
      working.release();
      for (long done = 0; progress.update(done, Long.MAX_VALUE); done++) {
        Thread.onSpinWait();
      }
      stopped.countDown();
      throw new InterruptedIOException("stopped");
    });

    var plan = remote.plan(new Change.Trim(uuid("v")));
    assertThatThrownBy(() -> remote.apply(plan, new CancelingProgressRecorder(2)))
        .isInstanceOf(StorageException.Cancelled.class);
    try (var socket = new Socket(InetAddress.getLoopbackAddress(), server.address().getPort())) {
      var request =
          String.join(
              "\r\n",
              "POST /api/v1/systems/local/volumes/v/trim HTTP/1.1",
              "Host: localhost",
              "Content-Length: 0",
              "Accept: application/x-ndjson",
              "Authorization: " + token.authorization(),
              "",
              "");
      socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      assertThat(socket.getInputStream().read()).isEqualTo('H');
      working.acquire(2);
    }
    assertThat(stopped.await(TestTimeouts.HANG.toSeconds(), TimeUnit.SECONDS)).isTrue();
  }

  /// A long-running operation supplied by a test.
  private interface LongOperation {
    long run(PoolProgressMonitor progress) throws IOException;
  }

  /// Serves the same pool, with trim replaced by `work`.
  private void serveInstead(LongOperation work) throws IOException {
    serve(
        new DelegatingPool() {
          @Override
          public long trim(io.lumeo.thin.volume.ThinVolume volume, PoolProgressMonitor progress)
              throws IOException {
            return work.run(progress);
          }
        });
  }

  /// Delegates to the pool, so that a test can override one operation.
  private class DelegatingPool extends PoolHandle {
    DelegatingPool() {
      super(local.volumes(), local::exports);
    }

    @Override
    public void close() {}
  }

  private HttpResponse<String> watch(String method, String path, String body) throws Exception {
    return send(
        request(method, path, body)
            .header("Authorization", token.authorization())
            .header("Accept", "application/x-ndjson"));
  }

  @Test
  void rollbackRequiresARelatedSnapshot() throws Exception {
    local.volumes().createVolume("a", GIB, Set.of(), null, null);
    local.volumes().createVolume("b", GIB, Set.of(), null, null);
    local.volumes().createSnapshot("a1", "a", Set.of());
    local.volumes().createSnapshot("b1", "b", Set.of());
    local.volumes().createClone("c", "a1", Set.of());

    assertThat(apply(new Change.RollBack(uuid("c"), uuid("a1"), true, null)).result())
        .isEqualTo(PlanOutcome.Result.DONE);
    assertProblem(
        send("POST", "/api/v1/systems/local/volumes/a/rollback", "{\"snapshot\":\"b1\"}"),
        422,
        "'b1' is not a snapshot of 'a'");
  }

  /// A deletion blocks all other operations until it completes.
  @Test
  void aBusyServerPassesLivenessChecks() throws Exception {
    local.volumes().createVolume("v", GIB, Set.of(), null, null);
    var deleting = new CountDownLatch(1);
    var asked = new CountDownLatch(1);
    var deletion =
        CompletableFuture.runAsync(() -> {
          try {
            local
                .volumes()
                .delete(
                    "v",
                    (_, _) -> {
                      deleting.countDown();
                      return isOver(asked);
                    });
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        });
    assertThat(isOver(deleting)).isTrue();

    assertThat(ClientTestAccess.health(server.address()).status()).isEqualTo("ok");

    asked.countDown();
    deletion.join();
  }

  private static boolean isOver(CountDownLatch latch) {
    try {
      return latch.await(TestTimeouts.HANG.toSeconds(), TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void anExportIsFoundByItsName() throws Exception {
    assertThat(json(send("GET", "/api/v1/systems/local/exports/v", "")).get("connectionCount"))
        .isEqualTo(3L);
    assertProblem(
        send("GET", "/api/v1/systems/local/exports/w", ""),
        404,
        "export 'w' does not exist; available exports: v");
  }

  @Test
  void aRunningServerIsFoundByItsDirectoryAndAStaleOneIsNot() throws Exception {
    assertThat(RunningServerInfo.find(directory)).isEmpty();

    running("test").write(directory);
    assertThat(RunningServerInfo.find(directory)).hasValue(running("test"));

    running("an earlier one").write(directory);
    assertThat(RunningServerInfo.find(directory)).isEmpty();

    running("test").remove(directory);
    assertThat(directory.resolve("server.json")).exists();
    running("an earlier one").remove(directory);
    assertThat(directory.resolve("server.json")).doesNotExist();
  }

  @Test
  void anUnresponsiveServerIsNotTreatedAsStopped() throws Exception {
    try (var silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      running("test", silent.getLocalPort()).write(directory);
      // Later attempts find the listen backlog full.
      for (int i = 0; i < 5; i++) {
        assertThatThrownBy(() -> ClientTestAccess.find(directory, Duration.ofMillis(50)))
            .isInstanceOf(StorageException.Busy.class)
            .hasMessageContaining(
                "(process %d) is running but not responding", ProcessHandle.current().pid());
      }
    }
    assertThat(RunningServerInfo.find(directory)).isEmpty();
  }

  /// Otherwise commands on the copy would modify the original.
  @Test
  void aCopyOfAServedDirectoryHasNoServer(@TempDir Path copy) throws Exception {
    running("test").write(directory);
    Files.copy(directory.resolve("server.json"), copy.resolve("server.json"));

    assertThat(RunningServerInfo.find(copy)).isEmpty();
  }

  /// For example, a server in a container with host networking.
  @Test
  void aServerWhoseProcessIsNotSeenFromHereIsFound() throws Exception {
    var hidden = hidden(String.valueOf(NetworkNamespace.CURRENT));
    hidden.write(directory);

    assertThat(RunningServerInfo.find(directory)).hasValue(hidden);
  }

  @Test
  void aServerInAnotherNetworkNamespaceIsKnownByItsSocket() throws Exception {
    hidden("net:[1]").write(directory);
    try (var socket = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      socket.bind(UnixDomainSocketAddress.of(directory.resolve(RunningServerInfo.SOCKET)));

      assertThatThrownBy(() -> RunningServerInfo.find(directory))
          .isInstanceOf(StorageException.Busy.class)
          .hasMessageContainingAll("another network namespace", "podman exec");
    }
    assertThat(RunningServerInfo.find(directory)).as("once it was killed").isEmpty();
  }

  private RunningServerInfo hidden(String namespace) {
    int port = server.address().getPort();
    return new RunningServerInfo(
        "test",
        Integer.MAX_VALUE,
        "127.0.0.1",
        port,
        null,
        null,
        null,
        "0.0",
        Instant.EPOCH,
        namespace);
  }
}
