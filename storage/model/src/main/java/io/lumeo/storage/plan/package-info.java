/// Changes, their plans, and the journaled execution that all drivers share.
package io.lumeo.storage.plan;
