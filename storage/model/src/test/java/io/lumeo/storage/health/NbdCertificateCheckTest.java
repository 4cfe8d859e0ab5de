package io.lumeo.storage.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.problem.Problem;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.VolumeGrant;
import io.lumeo.storage.naming.VolumeTags;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class NbdCertificateCheckTest {
  private static final Instant NOW = Instant.parse("2027-01-01T00:00:00Z");

  @Test
  void eachExpiringClientIsReportedOnce() {
    var volumes =
        List.of(
            volume("a", grant("soon", 29).tag(), grant("later", 31).tag(), "lumeo.grant-user=qemu"),
            volume("b", grant("soon", 400).tag(), grant("expired", -1).tag()),
            volume("c", grant("trashed", 1).tag(), VolumeTags.trash("c")));

    assertThat(
            NbdCertificateCheck.ofClients(
                new Inventory("here", NOW, List.of(), volumes, List.of(), List.of())))
        .extracting(Problem::detail)
        .containsExactly(
            "the NBD certificate of client expired expired at 2026-12-31T00:00:00Z",
            "the NBD certificate of client soon expires at 2027-01-30T00:00:00Z");
    assertThat(NbdCertificateCheck.ofServer("gateway-1", NOW, NOW)).isPresent();
  }

  @Test
  void grantIsStoredInATagThatBackupsOmit() {
    var grant = grant("web1", 1);

    assertThat(VolumeGrant.in(List.of("web", grant.tag(), "lumeo.grant-client=web1")))
        .containsExactly(grant);
    assertThat(grant.principal()).isEqualTo("key:" + grant.key());
    assertThat(VolumeTags.forDisplay(List.of(grant.tag())))
        .containsExactly("granted to client web1 (read-only)");
    assertThat(VolumeTags.isRestorable(grant.tag())).isFalse();
  }

  private static VolumeGrant grant(String client, int days) {
    return new VolumeGrant(
        VolumeGrant.GranteeKind.CLIENT,
        client,
        true,
        "a".repeat(64),
        NOW.plus(Duration.ofDays(days)));
  }

  private static Volume volume(String name, String... tags) {
    return new Volume(
        name,
        name,
        "pool",
        Volume.Kind.THIN,
        512,
        null,
        null,
        null,
        null,
        new TreeSet<>(List.of(tags)),
        true,
        false,
        false,
        null,
        HealthStatus.ok(),
        Set.of());
  }
}
