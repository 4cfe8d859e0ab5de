/// Command handlers for volumes, leases, generations and nodes.
package io.lumeo.cluster.metadata.rules;
