// The ways in which a page can send a request to the dashboard's address.

/**
 * @param {string} site
 * @param {string} token
 * @param {string} command The ID of an exec that has not started.
 * @returns {Promise<Record<string, string | number>>}
 */
async function attempt(site, token, command) {
  /** @param {RequestInit} options */
  const createVolume = (options) => fetch(`${site}/volumes/create`, {
    method: "POST", body: JSON.stringify({ Name: "cross-site" }), credentials: "include", ...options,
  }).then((response) => response.status, () => "blocked");
  const headers = { Authorization: `Bearer ${token}`, "Content-Type": "application/json" };
  return {
    withoutToken: await createVolume({ mode: "no-cors" }),
    withToken: await createVolume({ headers }),
    socket: await new Promise((resolve) => {
      const address = `${site.replace("http", "ws")}/swarmd/exec/${command}/ws`;
      const socket = new WebSocket(address, ["swarmd", `bearer.${token}`]);
      socket.onopen = () => resolve("open");
      socket.onclose = () => resolve("refused");
    }),
  };
}
