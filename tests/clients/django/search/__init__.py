"""The app of docs/django.md whose tasks have options."""
