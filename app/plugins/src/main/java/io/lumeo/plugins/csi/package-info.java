/// The CSI driver for Kubernetes, with its controller, node and snapshot services.
///
/// Start with [CsiDriver].
package io.lumeo.plugins.csi;
