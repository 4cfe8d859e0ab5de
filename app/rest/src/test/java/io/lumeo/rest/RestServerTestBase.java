package io.lumeo.rest;

import io.lumeo.common.BuildVersion;
import io.lumeo.pools.IoCountersView;
import io.lumeo.pools.NbdExportView;
import io.lumeo.pools.PoolHandle;
import io.lumeo.pools.PoolStorageSystem;
import io.lumeo.service.client.ClientTestAccess;
import io.lumeo.service.client.DirectoryPoolStorageSystem;
import io.lumeo.service.client.NetworkNamespace;
import io.lumeo.service.client.OwnerAccessToken;
import io.lumeo.service.client.PoolServerClient;
import io.lumeo.service.client.RunningServerInfo;
import io.lumeo.storage.StorageSystem;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.http.HttpClient;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/// Set-up shared by [RestServerTest] and [RestServerIT].
abstract class RestServerTestBase {
  static final long GIB = 1L << 30;

  @TempDir Path directory;

  final HttpClient http = HttpClient.newHttpClient();
  PoolHandle local;
  OwnerAccessToken token;
  RestServer server;
  StorageSystem remote;

  @BeforeEach
  void serve() throws IOException {
    var format = new ThinVolumeManager.FormatOptions(64 << 10, GIB, 0, PoolOptions.DEFAULT);
    var export =
        new NbdExportView(
            "v",
            "nbd+unix:///v?socket=s",
            "nbd://h/v",
            GIB,
            false,
            3,
            List.of("a", "b", "c"),
            new IoCountersView(4096, 512, 2, 1, 0, 0, 0, 0, 0));
    local =
        new PoolHandle(
            ThinVolumeManager.create(PoolFiles.in(directory), format), () -> List.of(export));
    token = OwnerAccessToken.readOrCreate(directory);
    server = start(0);
    remote = remote();
  }

  RestServer start(int port) throws IOException {
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
    return serving(local.nonClosingView(), address).start();
  }

  RestServer.Builder serving(PoolHandle volumes, InetSocketAddress address) {
    return RestApiFixture.serving(
        RestServer.builder(address, token, "test", "0.0"), volumes, directory);
  }

  PoolServerClient client() {
    return ClientTestAccess.of(running("test"), token);
  }

  StorageSystem remote() {
    var here =
        new PoolStorageSystem(
            "far",
            DirectoryPoolStorageSystem.files(directory),
            directory.resolve("here"),
            InstantSource.system(),
            new Random(1));
    return ClientTestAccess.remote(client(), here);
  }

  RunningServerInfo running(String instance) {
    return running(instance, server.address().getPort());
  }

  static RunningServerInfo running(String instance, int port) {
    return new RunningServerInfo(
        instance,
        ProcessHandle.current().pid(),
        "127.0.0.1",
        port,
        null,
        null,
        null,
        BuildVersion.current(),
        Instant.EPOCH,
        NetworkNamespace.CURRENT);
  }

  @AfterEach
  void stop() throws IOException {
    http.close();
    server.close();
    local.close();
  }

  void serve(PoolHandle volumes) throws IOException {
    server.close();
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    server = serving(volumes, address).start();
    remote = remote();
  }
}
