package io.lumeo.agent.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.alerts.metrics.MetricSample;
import io.lumeo.alerts.metrics.PrometheusMetricsPage;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class MetricsServerTest {
  /// More than the kernel buffers for a client that does not read.
  private static final int PAGE_BYTES = 12 << 20;

  @Test
  void newScrapeEvictsOldestUnreadOne() throws IOException {
    var page = new PrometheusMetricsPage();
    var labels = Map.of("host", "h".repeat(PAGE_BYTES));
    page.update(List.of(MetricSample.of("lumeo_host_up", labels, 1)), Instant.now());
    var scrapes = new ArrayList<Socket>();
    try (var server = MetricsServer.open(0, page, InstantSource.system())) {
      for (int i = 0; i <= MetricsServer.MAX_SCRAPES; i++) {
        scrapes.add(scrape(server.port()));
      }
      assertThat(rest(scrapes.getFirst())).isLessThan(PAGE_BYTES);
      assertThat(rest(scrapes.getLast())).isGreaterThan(PAGE_BYTES);
    } finally {
      for (var scrape : scrapes) {
        scrape.close();
      }
    }
  }

  private static Socket scrape(int port) throws IOException {
    var socket = new Socket();
    socket.setReceiveBufferSize(64 << 10);
    socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
    var request = "GET /metrics HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";
    socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
    assertThat(socket.getInputStream().read()).isEqualTo('H');
    return socket;
  }

  private static long rest(Socket socket) throws IOException {
    return socket.getInputStream().transferTo(OutputStream.nullOutputStream());
  }
}
