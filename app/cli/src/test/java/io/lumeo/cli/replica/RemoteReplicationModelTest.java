package io.lumeo.cli.replica;

import static io.lumeo.cli.replica.SitesFixture.MIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cli.replica.SitesFixture.Site;
import io.lumeo.testing.SeededTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.io.TempDir;

/// Random writes, trims, extensions, pushes, pulls, promotions and failbacks over a link that
/// breaks at any byte. Every copy and every volume must have the content of the model.
class RemoteReplicationModelTest {
  private static final int BLOCK_BYTES = 64 << 10;

  @TempDir Path directory;
  private SitesFixture sites;
  private Random random;
  private byte[] content = new byte[4 * MIB];

  @SeededTest(seeds = 4, nightly = 100)
  void everyCopyEqualsItsSnapshot(Random seeded) throws IOException {
    random = seeded;
    try (var fixture = new SitesFixture(directory)) {
      sites = fixture;
      var office = sites.site("office").withPool();
      var nas = sites.site("nas").withPool();
      var restricted = nas.allow("office", "");
      boolean isRestricted = random.nextBoolean();
      office.ok("volume create docs 4M");
      var copies = new LinkedHashMap<String, byte[]>();
      for (int round = 0; round < 4; round++) {
        change(office);
        var snapshot = "docs@s" + round;
        office.ok("snapshot create " + snapshot);
        if (isRestricted || random.nextBoolean()) {
          var target = isRestricted ? restricted : nas.address();
          despiteBreak(office, "snapshot copy %s %s".formatted(snapshot, target));
        } else {
          despiteBreak(
              nas, "snapshot copy %s:%s %s".formatted(office.address(), snapshot, nas.pool));
        }
        copies.put(snapshot, content.clone());
        if (random.nextInt(3) == 0) {
          failOverAndBack(office, nas, "standin" + round);
        }
      }
      assertContent(nas, copies);
    }
  }

  private void failOverAndBack(Site office, Site nas, String name) throws IOException {
    office.writeRandom("docs", 0, BLOCK_BYTES);
    nas.ok("replica promote docs --as " + name);
    assertContent(nas, Map.of(name, content));
    change(nas, name);
    var uuid = nas.find(name).uuid();
    breakSoon();
    var failBack = "replica failback %s %s --yes".formatted(uuid, office.address());
    if (nas.run(failBack.split(" ", -1)).exitCode() != 0) {
      assertContent(nas, Map.of(name, content));
      nas.ok(failBack);
    }
    sites.traffic.breaksAt.set(Long.MAX_VALUE);
    assertContent(office, Map.of("docs", content));
  }

  private void change(Site site) throws IOException {
    change(site, "docs");
  }

  private void change(Site site, String volume) throws IOException {
    if (random.nextInt(4) == 0) {
      content = Arrays.copyOf(content, content.length + MIB);
      site.ok("volume resize %s %d".formatted(volume, content.length));
    }
    for (int count = random.nextInt(1, 4); count > 0; count--) {
      int offset = random.nextInt(content.length / BLOCK_BYTES) * BLOCK_BYTES;
      if (random.nextInt(4) == 0) {
        site.discard(volume, offset, BLOCK_BYTES);
        Arrays.fill(content, offset, offset + BLOCK_BYTES, (byte) 0);
      } else {
        var bytes = new byte[Math.min(content.length - offset, random.nextInt(1, 4096) * 512)];
        if (random.nextBoolean()) {
          random.nextBytes(bytes);
        } else {
          Arrays.fill(bytes, (byte) random.nextInt());
        }
        site.write(volume, offset, bytes);
        System.arraycopy(bytes, 0, content, offset, bytes.length);
      }
    }
  }

  /// A break before the transfer has begun fails the command, which is then repeated.
  private void despiteBreak(Site site, String line) {
    breakSoon();
    var first = site.run(line.split(" ", -1));
    sites.traffic.breaksAt.set(Long.MAX_VALUE);
    if (first.exitCode() != 0) {
      assertThat(first.text()).contains("cannot reach");
      site.ok(line);
    }
  }

  private void breakSoon() {
    int withinBytes = random.nextBoolean() ? 30_000 : MIB;
    sites.traffic.breaksAt.set(sites.traffic.bytes.get() + random.nextInt(withinBytes));
  }

  private static void assertContent(Site site, Map<String, byte[]> expected) throws IOException {
    for (var entry : expected.entrySet()) {
      assertThat(Arrays.mismatch(site.read(entry.getKey()), entry.getValue()))
          .as("the first difference in %s", entry.getKey())
          .isEqualTo(-1);
    }
  }
}
