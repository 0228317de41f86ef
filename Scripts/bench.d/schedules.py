"""schedules.py SOCKET COUNT create|remove: COUNT scheduled jobs, none of which is due within a month."""

import datetime
import sys

from authorization import Client, request


def job(index: int) -> dict[str, object]:
    month = (datetime.datetime.now(datetime.UTC).month + 5) % 12 + 1
    labels = {
        "com.swarmd.cron.schedule": f"{index % 60} {index // 60 % 24} {index // 1440 % 28 + 1} {month} *",
        "com.swarmd.cron.timezone": "Europe/Berlin" if index % 2 else "UTC",
    }
    template = {"ContainerSpec": {"Image": "busybox:latest"}}
    return {"Name": f"cron-{index}", "Labels": labels, "Mode": {"ReplicatedJob": {}}, "TaskTemplate": template}


def main() -> None:
    client = Client(sys.argv[1])
    for index in range(int(sys.argv[2])):
        if sys.argv[3] == "create":
            client.exchange(request("POST", "/services/create", job(index)))
        else:
            client.exchange(request("DELETE", f"/services/cron-{index}"))


if __name__ == "__main__":
    main()
